using System.Globalization;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Logging;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Tls;

/// <summary>A server, and as much of its client agents as asks for certificates.</summary>
internal sealed class SigningFixture : IDisposable
{
    private readonly int[] _ports = Ports.Take(4);
    private readonly LogHub _log = new(LogLevel.Error, json: false, TimeProvider.System, LogNames.Naming);

    public int RpcPort => _ports[2];

    public string Address => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{RpcPort}");

    public Task<OurAgent> StartServerAsync(string settings, string token = "") => OurAgent.StartAsync(settings, token, _ports);

    public AgentContext Client(PreparedSettings settings, TimeProvider time) =>
        new(new AgentSetup(settings, _log, time, static _ => Task.FromResult<string?>(null)), static () => { });

    public async Task<LoopPart> StartRenewalAsync(AgentContext client, Action? onFirst = null)
    {
        var renewal = new CertificateRenewal(client, () => [Address], onFirst ?? (static () => { }));
        LoopPart part = client.Loop("certificate", renewal.RunAsync);
        await part.StartAsync(CancellationToken.None);
        return part;
    }

    public Task CallAsync(RpcPool pool) =>
        pool.Client(Address).CallAsync(new ApiCall { Method = "GET", Path = "/v1/status/leader" }).ResponseAsync.InTimeAsync();

    public void Dispose() => _log.Dispose();
}
