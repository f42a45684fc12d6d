using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Text.Json;
using K8sConsul.Kubernetes.Resources;
using K8sConsul.Timing;

namespace K8sConsul.Kubernetes;

public sealed partial class KubernetesClient
{
    /// <summary>A ConfigMap holds 1 MiB, which grows in JSON, and has its metadata besides.</summary>
    private const int EventBytesMax = 4 * 1024 * 1024;

    private const int WatchSeconds = 300;

    /// <summary>
    /// Reports a ConfigMap as it is, and then each change, until the server ends the watch after some minutes. A Role may limit the
    /// verbs <c>list</c> and <c>watch</c> to this one name.
    /// </summary>
    /// <remarks>
    /// The watch starts at the version of a list. Without a version it would need the server's cache to prove that it is current, which
    /// fails with older releases of etcd for as long as no ConfigMap changes.
    /// </remarks>
    /// <param name="report">Gets null if the ConfigMap does not exist.</param>
    /// <param name="watching">Is called once the server has accepted the watch, which it may refuse after a successful list.</param>
    /// <exception cref="KubernetesException">No answer, a refusal, or a watch that broke off.</exception>
    public async Task WatchConfigMapAsync(
        string space, string name, Action<ConfigMap?> report, Action watching, CancellationToken cancellationToken)
    {
        string path = $"api/v1/namespaces/{Uri.EscapeDataString(space)}/configmaps"
            + $"?fieldSelector={Uri.EscapeDataString($"metadata.name={name}")}";
        ResourceList<ConfigMap> list = await GetAsync(path, ResourceJson.Default.ResourceListConfigMap, cancellationToken)
            .ConfigureAwait(false);
        report(list.Items.FirstOrDefault());

        string version = Uri.EscapeDataString(list.Metadata.ResourceVersion);
        await CallAsync($"{path}&watch=true&timeoutSeconds={WatchSeconds}&resourceVersion={version}", WatchAsync, cancellationToken)
            .ConfigureAwait(false);

        async Task<bool> WatchAsync(HttpRequestMessage request)
        {
            // The pings of HTTP/2 find a server that has vanished long before this deadline does.
            request.Version = HttpVersion.Version20;
            using var deadline = new Deadline(s_timeout, _time, cancellationToken);
            using HttpResponseMessage answer =
                await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline.Token).ConfigureAwait(false);
            deadline.Restart(TimeSpan.FromSeconds(WatchSeconds) + s_timeout);
            await RequireSuccessAsync(answer, deadline.Token).ConfigureAwait(false);
            watching();
            Stream events = await answer.Content.ReadAsStreamAsync(deadline.Token).ConfigureAwait(false);
            await ReadLinesAsync(events, line => Report(line, report), deadline.Token).ConfigureAwait(false);
            return true;
        }
    }

    private static async Task ReadLinesAsync(Stream stream, Action<byte[]> take, CancellationToken cancellationToken)
    {
        var reader = PipeReader.Create(stream);
        try
        {
            ReadResult read;
            do
            {
                read = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
                ReadOnlySequence<byte> rest = read.Buffer;
                while (rest.PositionOf((byte)'\n') is { } end)
                {
                    take(rest.Slice(0, end).ToArray());
                    rest = rest.Slice(rest.GetPosition(1, end));
                }

                if (rest.Length > EventBytesMax)
                {
                    throw new IOException($"an event has more than {EventBytesMax} bytes");
                }

                reader.AdvanceTo(rest.Start, rest.End);
            }
            while (!read.IsCompleted);
        }
        finally
        {
            await reader.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static void Report(byte[] line, Action<ConfigMap?> report)
    {
        WatchEvent? change = JsonSerializer.Deserialize(line, ResourceJson.Default.WatchEvent);
        switch (change)
        {
            case not { Object.ValueKind: JsonValueKind.Object }:
                throw new JsonException("an event has no object");
            case { Type: "ADDED" or "MODIFIED" }:
                report(change.Object.Deserialize(ResourceJson.Default.ConfigMap));
                break;
            case { Type: "DELETED" }:
                report(null);
                break;
            case { Type: "ERROR" }:
                throw new IOException(change.Object.Deserialize(ResourceJson.Default.Status)?.Message);
        }
    }
}
