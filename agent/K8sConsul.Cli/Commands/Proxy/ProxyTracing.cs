using K8sConsul.Proxy;
using K8sConsul.Tracing;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Exports a proxy's traces under the name of its service, which only the agent may know.</summary>
/// <remarks>The export starts at once under a general name, so that a wrong <c>OTEL_</c> variable stops the start.</remarks>
internal sealed class ProxyTracing : IDisposable
{
    private IDisposable? _export = Start("consul");

    /// <summary>Call it before the first request, and not concurrently with <see cref="Dispose"/>.</summary>
    public void Identify(string service)
    {
        _export?.Dispose();
        _export = Start(service);
    }

    public void Dispose() => _export?.Dispose();

    private static IDisposable? Start(string service) =>
        TraceExport.Start($"{service}-proxy", Environment.MachineName, ProxyHost.TraceSource);
}
