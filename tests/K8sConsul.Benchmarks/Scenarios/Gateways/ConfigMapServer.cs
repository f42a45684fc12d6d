using System.IO.Compression;
using System.Net;
using System.Text.Json;
using K8sConsul.Mesh;

namespace K8sConsul.Benchmarks.Scenarios.Gateways;

/// <summary>Answers the requests with which a gateway's pod reads its model and its certificate from the Kubernetes API.</summary>
internal sealed class ConfigMapServer : IDisposable
{
    private readonly HttpListener _listener = new();
    private readonly GatewaySetup _setup;
    private readonly Task _serving;

    public ConfigMapServer(GatewaySetup setup)
    {
        _setup = setup;
        string address = $"http://127.0.0.1:{Ports.Take()}/";
        _listener.Prefixes.Add(address);
        _listener.Start();
        _serving = ServeAsync();
        KubeConfig = Fixtures.Write(setup.Directory, "kubeconfig", $$"""
            {"current-context": "local", "contexts": [{"name": "local", "context": {"cluster": "local", "user": "anyone"} }],
             "users": [{"name": "anyone", "user": {} }],
             "clusters": [{"name": "local", "cluster": {"server": "{{address}}"} }]}
            """);
    }

    public string KubeConfig { get; }

    public void Dispose()
    {
        _listener.Close();
        _serving.GetAwaiter().GetResult();
    }

    private async Task ServeAsync()
    {
        while (await NextAsync() is { } context)
        {
            // A watch stays open, and reports no change.
            if (context.Request.QueryString["watch"] is null)
            {
                object body = context.Request.QueryString["fieldSelector"] is null ? Secret() : ConfigMapList();
                context.Response.Close(JsonSerializer.SerializeToUtf8Bytes(body), willBlock: true);
            }
        }
    }

    /// <returns>Null once the server is disposed.</returns>
    private async Task<HttpListenerContext?> NextAsync()
    {
        try
        {
            return await _listener.GetContextAsync();
        }
        catch (Exception failure) when (failure is ObjectDisposedException or HttpListenerException && !_listener.IsListening)
        {
            return null;
        }
    }

    private object ConfigMapList()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(MeshJson.Serialize(_setup.Model()));
        }

        var binaryData = new Dictionary<string, byte[]>(StringComparer.Ordinal) { ["model.json.gz"] = packed.ToArray() };
        return new { items = new[] { new { binaryData } } };
    }

    private object Secret() => new
    {
        data = new Dictionary<string, byte[]>(StringComparer.Ordinal)
        {
            [GatewaySetup.CertificateName + ".crt"] = File.ReadAllBytes(_setup.Certificate),
            [GatewaySetup.CertificateName + ".key"] = File.ReadAllBytes(_setup.Key),
        },
    };
}
