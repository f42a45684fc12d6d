using System.Net;

namespace K8sConsul.Testing;

/// <summary>Passes requests on to a real Vault, and lets a test act before or after any one of them.</summary>
public sealed class VaultRelay : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly HttpClient _vault;
    private readonly Task _serving;

    public VaultRelay(VaultServer vault)
    {
        _vault = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri(vault.Address) };
        _listener.Prefixes.Add(Address + "/");
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Address { get; } = $"http://127.0.0.1:{Ports.Take()}";

    /// <summary>Gets the path. If it returns false, the request fails with status 503 and does not reach Vault.</summary>
    public Func<string, bool> Admits { get; set; } = static _ => true;

    /// <summary>Gets the path and the namespace of each request. The namespace is not passed on: it needs Vault Enterprise.</summary>
    public Action<string, string?> OnNamespace { get; set; } = static (_, _) => { };

    /// <summary>Gets the path when Vault has carried out the request. The client has no response until it completes.</summary>
    public Func<string, Task> AfterVault { get; set; } = static _ => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        _vault.Dispose();
        await _serving;
    }

    private static bool IsDisconnection(Exception failure) =>
        failure is HttpListenerException or ObjectDisposedException or IOException or HttpRequestException or OperationCanceledException;

    private async Task ServeAsync()
    {
        List<Task> requests = [];
        try
        {
            while (_listener.IsListening)
            {
                requests.Add(RelayAsync(await _listener.GetContextAsync()));
            }
        }
        catch (Exception failure) when (IsDisconnection(failure))
        {
            // The relay was disposed.
        }

        await Task.WhenAll(requests);
    }

    private async Task RelayAsync(HttpListenerContext context)
    {
        try
        {
            string path = context.Request.RawUrl!;
            OnNamespace(path, context.Request.Headers["X-Vault-Namespace"]);
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            if (!Admits(path))
            {
                context.Response.StatusCode = 503;

                // A pause that outlasts the client's timeout keeps it from trying again.
                context.Response.Headers["Retry-After"] = "3600";
                context.Response.Close([], willBlock: false);
                return;
            }

            using var request = new HttpRequestMessage(new HttpMethod(context.Request.HttpMethod), path);
            request.Content = body.Length > 0 ? new ByteArrayContent(body.ToArray()) : null;
            request.Headers.TryAddWithoutValidation("X-Vault-Token", context.Request.Headers["X-Vault-Token"]);
            using HttpResponseMessage response = await _vault.SendAsync(request);
            await AfterVault(path);
            byte[] content = await response.Content.ReadAsByteArrayAsync();
            context.Response.StatusCode = (int)response.StatusCode;
            context.Response.ContentLength64 = content.Length;
            await context.Response.OutputStream.WriteAsync(content);
            context.Response.Close();
        }
        catch (Exception failure) when (IsDisconnection(failure))
        {
            // The test has ended the client, or Vault.
            context.Response.Abort();
        }
    }
}
