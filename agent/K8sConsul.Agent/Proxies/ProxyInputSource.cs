using System.Globalization;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Proxies;

/// <summary>How much a reader needs the directory that a proxy's inputs refer to.</summary>
internal enum DirectoryNeed
{
    None,

    /// <summary>The proxy has destinations, and keeps them meanwhile. So its own inputs never wait for the directory.</summary>
    Later,

    Now,
}

/// <summary>Reads a proxy's inputs with the caller's token: from a view if there is one, else from a server.</summary>
/// <param name="views">Null on servers, and without streaming.</param>
internal sealed class ProxyInputSource(ViewStore? views, IClusterApi cluster, TimeProvider time)
{
    /// <summary>Short, so that a waiting read returns to its view soon after the stream is back.</summary>
    public static readonly TimeSpan ForwardedWait = TimeSpan.FromSeconds(10);

    // The lists that servers send for different proxies are mostly the same.
    private readonly WeakPool<UInt128, ProxyInput> _forwarded = new();

    /// <summary>Reads only the proxy's own inputs, which may lack its implicit upstreams.</summary>
    /// <param name="known">If given, waits until the inputs may differ from these.</param>
    /// <exception cref="ApiRefusedException">There is no view, and no server provides the inputs.</exception>
    public Task<ProxyInputs> ReadAsync(ApiRequest request, ProxyQuery query, ProxyInputs? known, CancellationToken cancellationToken) =>
        ReadAsync(request, query, known, DirectoryNeed.None, cancellationToken);

    /// <summary>Also reads the directory, if it is needed. Without a view of it, a server lists all upstreams.</summary>
    /// <param name="known">If given, waits until the inputs may differ from these.</param>
    /// <exception cref="ApiRefusedException">There is no view, and no server provides the inputs.</exception>
    public async Task<ProxyInputs> ReadAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, DirectoryNeed need, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (await TryReadAsync(request, query, known, need, cancellationToken).ConfigureAwait(false) is { } inputs)
            {
                return inputs;
            }
        }
    }

    /// <summary>Reads the intentions for one caller. A view has those of all callers, but a server sends only this one's.</summary>
    /// <exception cref="ApiRefusedException">There is no view, and no server provides the inputs.</exception>
    public async Task<ProxyInput> ReadIntentionsAsync(
        ApiRequest request, ProxyQuery query, string caller, CancellationToken cancellationToken)
    {
        View<ProxyInput>? view = views?.Open(MeshTopics.ProxyInputs, query.ToParameters().Encode(), request.Token);
        await WaitForSnapshotAsync(view, cancellationToken).ConfigureAwait(false);
        ProxyInputs? inputs = Read(view) is ({ } snapshot, _)
            ? new ProxyInputs(query, snapshot.Index, snapshot.Records)
            : await ForwardAsync(request, query with { Caller = caller }, known: null, cancellationToken).ConfigureAwait(false);
        return inputs!.Intentions;
    }

    /// <returns>Null after a wait, when the views must be read again.</returns>
    private async Task<ProxyInputs?> TryReadAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, DirectoryNeed need, CancellationToken cancellationToken)
    {
        View<ProxyInput>? view = views?.Open(MeshTopics.ProxyInputs, query.ToParameters().Encode(), request.Token);
        await WaitForSnapshotAsync(view, cancellationToken).ConfigureAwait(false);
        if (Read(view) is not ({ } snapshot, { } changed))
        {
            ProxyQuery whole = need == DirectoryNeed.None ? query : query with { UsesDirectory = false };

            // Inputs from a view may lack the directory, so their index does not say that the proxy has the whole list.
            ProxyInputs? comparable = known?.Query.UsesDirectory == whole.UsesDirectory ? known : null;
            return await ForwardAsync(request, whole, comparable, cancellationToken).ConfigureAwait(false);
        }

        var own = new ProxyInputs(query, snapshot.Index, snapshot.Records);
        ProxyInputs? unchanged = known?.ConsistsOf(snapshot.Records) == true ? known : null;
        if (need != DirectoryNeed.None && own.RefersToDirectory)
        {
            return await AddDirectoryAsync(request, own, changed, unchanged, need, cancellationToken).ConfigureAwait(false);
        }

        if (unchanged is null)
        {
            return own;
        }

        await FirstTask.WaitAsync([changed], cancellationToken).ConfigureAwait(false);
        return null;
    }

    /// <param name="known">Null unless it has the same parts as <paramref name="own"/>.</param>
    /// <returns>Null after a wait, when the views must be read again.</returns>
    private async Task<ProxyInputs?> AddDirectoryAsync(
        ApiRequest request, ProxyInputs own, Task ownChanged, ProxyInputs? known, DirectoryNeed need, CancellationToken cancellationToken)
    {
        View<ProxyInput>? view = views?.Open(MeshTopics.Directory, own.Query.Format.ToNumber(), request.Token);
        if (Read(view) is ({ } snapshot, { } changed))
        {
            var directory = new MeshDirectory(snapshot);
            if (known?.Directory != directory)
            {
                return own.With(directory, listing: null);
            }

            await FirstTask.WaitAsync([ownChanged, changed], cancellationToken).ConfigureAwait(false);
            return null;
        }

        if (known is null && need == DirectoryNeed.Later)
        {
            return own;
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<ProxyInputs?> listing = ListAsync(stop.Token);
        await FirstTask.WaitAsync([ownChanged, listing], CancellationToken.None).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await ((Task)listing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return !ownChanged.IsCompleted && await listing.ConfigureAwait(false) is { } listed ? own.With(directory: null, listed) : null;

        async Task<ProxyInputs?> ListAsync(CancellationToken stopped)
        {
            await WaitForSnapshotAsync(view, stopped).ConfigureAwait(false);
            if (Read(view) is not null)
            {
                return null;
            }

            try
            {
                ProxyQuery whole = own.Query with { UsesDirectory = false };
                return await ForwardAsync(request, whole, known?.Listing, stopped).ConfigureAwait(false);
            }
            catch (ApiRefusedException) when (need == DirectoryNeed.Later)
            {
                // As with a view during an outage, the proxy keeps what it has. A failure would make it give up its hash.
                await Task.Delay(ForwardedWait, time, stopped).ConfigureAwait(false);
                return null;
            }
        }
    }

    private ValueTask WaitForSnapshotAsync(View<ProxyInput>? view, CancellationToken cancellationToken) =>
        view is null ? ValueTask.CompletedTask : views!.WaitForSnapshotAsync(view, cancellationToken);

    /// <returns>Null if the view is missing or cannot be used.</returns>
    private (ViewSnapshot<ProxyInput> Snapshot, Task Changed)? Read(View<ProxyInput>? view)
    {
        if (view is null)
        {
            return null;
        }

        Task changed = view.Changed.Next;
        return views!.Read(view, out _) is { } snapshot ? (snapshot, changed) : null;
    }

    /// <returns>Null if the server has confirmed <paramref name="known"/>, by sending its index and no inputs.</returns>
    private async Task<ProxyInputs?> ForwardAsync(
        ApiRequest request, ProxyQuery query, ProxyInputs? known, CancellationToken cancellationToken)
    {
        // Not a stale read: a server that is still replaying its log would leave out intentions that deny.
        string index = (known?.Index ?? 0).ToString(CultureInfo.InvariantCulture);
        var forwarded = new ApiRequest
        {
            Method = "GET",
            Path = MeshCatalogPaths.ProxyInputs,
            Query = ApiQuery.Of(
            [
                .. query.ToParameters().Parameters,
                new("index", index),
                new(ProxyQuery.UnlessIndexParameter, known is { Index: > 0 } ? index : string.Empty),
                new("wait", views is null ? string.Empty : GoDuration.Format(ForwardedWait)),
            ]),
            Token = request.Token,
            Source = request.Source,
        };
        using ApiResponse response = await cluster.InvokeAsync(forwarded, cancellationToken).ConfigureAwait(false);
        ProxyInput[] parts = response.Status switch
        {
            200 => ProxyInput.ParseList(response.Body, _forwarded.GetOrAdd),
            404 => throw ApiRefusedException.Failed("The servers have no service mesh; upgrade all servers first"),
            _ => throw ApiRefusedException.From(response),
        };
        ulong reached = LongPoll.IndexOf(response);
        return parts.Length == 0 && reached == known?.Index ? null : new ProxyInputs(query, reached, parts);
    }
}
