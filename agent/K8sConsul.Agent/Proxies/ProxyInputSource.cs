using System.Globalization;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Proxies;

/// <summary>Reads a proxy's inputs with the caller's token: from a view if there is one, else from a server.</summary>
/// <param name="views">Null on servers, and without streaming.</param>
internal sealed class ProxyInputSource(ViewStore? views, IClusterApi cluster)
{
    /// <summary>Short, so that a waiting read returns to its view soon after the stream is back.</summary>
    private const string ForwardedWait = "10s";

    /// <summary>Reads only the proxy's own inputs, which may lack its implicit upstreams.</summary>
    /// <param name="known">If given, waits until the inputs may differ from these.</param>
    /// <exception cref="ApiRefusedException">There is no view, and no server provides the inputs.</exception>
    public async Task<ProxyInputs> ReadAsync(ApiRequest request, ProxyQuery query, ProxyInputs? known, CancellationToken cancellationToken)
    {
        return await ReadViewsAsync(request, query, known, withDirectory: false, cancellationToken).ConfigureAwait(false)
            ?? await ForwardAsync(request, query, known, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Also reads the directory that the inputs refer to. Without a view of both, a server lists all upstreams.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public async Task<ProxyInputs> ReadWholeAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, CancellationToken cancellationToken)
    {
        return await ReadViewsAsync(request, query, known, withDirectory: true, cancellationToken).ConfigureAwait(false)
            ?? await ForwardAsync(request, query with { UsesDirectory = false }, known, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null if a view is missing or cannot be used.</returns>
    private async Task<ProxyInputs?> ReadViewsAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, bool withDirectory, CancellationToken cancellationToken)
    {
        while (await ReadViewAsync(MeshTopics.ProxyInputs, query.ToParameters().Encode()).ConfigureAwait(false) is { } own)
        {
            IReadOnlyList<ProxyInput> parts = own.Snapshot.Records;
            Task[] changes = [own.Changed];
            MeshDirectory? directory = null;
            if (withDirectory && parts is [{ Kind: ProxyInput.Directory }, ..])
            {
                if (await ReadViewAsync(MeshTopics.Directory, query.Format.ToNumber()).ConfigureAwait(false) is not { } shared)
                {
                    return null;
                }

                changes = [own.Changed, shared.Changed];
                directory = new MeshDirectory(shared.Snapshot);
            }

            if (known?.ConsistsOf(parts, directory) != true)
            {
                return new ProxyInputs(query, own.Snapshot.Index, parts, directory);
            }

            await FirstTask.WaitAsync(changes, cancellationToken).ConfigureAwait(false);
        }

        return null;

        async ValueTask<(ViewSnapshot<ProxyInput> Snapshot, Task Changed)?> ReadViewAsync(Topic<ProxyInput> topic, string subject)
        {
            if (views?.Open(topic, subject, request.Token) is not { } view)
            {
                return null;
            }

            await views.WaitForSnapshotAsync(view, cancellationToken).ConfigureAwait(false);
            Task changed = view.Changed.Next;
            return views.Read(view, out _) is { } snapshot ? (snapshot, changed) : null;
        }
    }

    private async Task<ProxyInputs> ForwardAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, CancellationToken cancellationToken)
    {
        // Not a stale read: a server that is still replaying its log would leave out intentions that deny.
        string index = (known?.Index ?? 0).ToString(CultureInfo.InvariantCulture);
        var forwarded = new ApiRequest
        {
            Method = "GET",
            Path = MeshCatalogPaths.ProxyInputs,
            Query = ApiQuery.Of([.. query.ToParameters().Parameters, new("index", index), new("wait", views is null ? "" : ForwardedWait)]),
            Token = request.Token,
            Source = request.Source,
        };
        using ApiResponse response = await cluster.InvokeAsync(forwarded, cancellationToken).ConfigureAwait(false);
        return response.Status switch
        {
            200 => new ProxyInputs(query, LongPoll.IndexOf(response), ProxyInput.ParseList(response.Body)),
            404 => throw ApiRefusedException.Failed("The servers have no service mesh; upgrade all servers first"),
            _ => throw ApiRefusedException.From(response),
        };
    }
}
