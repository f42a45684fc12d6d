using System.Collections.Immutable;
using System.Net;
using K8sConsul.Contracts.Model;
using K8sConsul.Loops;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Gateways.Terminating;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Control;

/// <summary>
/// Completes the snapshots of a terminating gateway with what its links need: leaves, TLS files and the addresses of host names. The
/// snapshots of other proxies pass unchanged.
/// </summary>
internal sealed class LinkWatcher
{
    private static readonly Loaded<IPAddress[]> _tooManyHosts = new(null, $"the gateway has more than {HostResolver.HostsMax} host names");

    private readonly ProxyRuntime _runtime;
    private readonly Action<ProxySnapshot> _publish;
    private readonly LeafPoller _leaves;
    private readonly TlsFileWatcher _files;
    private readonly HostResolver _hosts;

    // Guards the fields below, and keeps snapshots in order.
    private readonly Lock _lock = new();
    private (ProxySnapshot Snapshot, LinkTable Links, ConnectRoots Roots)? _input;
    private string[] _hostNames = [];
    private IReadOnlyList<string> _problems = [];
    private bool _hasStarted;

    public LinkWatcher(AgentSession session, Action<ProxySnapshot> publish)
    {
        _runtime = session.Runtime;
        _publish = publish;
        _leaves = new LeafPoller(session, OnChanged);
        var reader = new TlsFileReader(_runtime.TlsDirectories, _runtime.Time);
        _files = new TlsFileWatcher(reader, _runtime.Time, new ItemGuard(_runtime.Logger, "TLS files"), OnChanged);
        _hosts = new HostResolver(_runtime, OnChanged);
    }

    /// <summary>Must run while the proxy is a terminating gateway.</summary>
    public Task RunAsync(CancellationToken stop) => _runtime.Loops.RunAsync(
        [new Loop("linked leaves", _leaves.RunAsync), new("linked TLS files", _files.RunAsync), new("linked host names", _hosts.RunAsync)],
        stop);

    public void Update(ProxySnapshot snapshot, ConnectRoots roots)
    {
        lock (_lock)
        {
            if (LinkTable.Of(snapshot.Config) is not { } links)
            {
                _input = null;
                _publish(snapshot);
                return;
            }

            if (!ReferenceEquals(links, _input?.Links) || !ReferenceEquals(roots, _input?.Roots))
            {
                _leaves.Follow(links.Services.Select(static link => link.Service), roots);
                _files.Follow(links.Services.Select(static link => link.Files).OfType<TlsFiles>());
            }

            snapshot = snapshot with { Instances = snapshot.Instances.SetItems(links.Destinations) };
            _hostNames = [.. ResolvedInstances.HostsOf(snapshot)];
            _hosts.Follow([.. _hostNames.Take(HostResolver.HostsMax)]);
            _input = (snapshot, links, roots);
            Publish();
        }
    }

    public void ReloadFiles() => _files.Reload();

    private static IEnumerable<string> ProblemsOf(LinkConfig link, LinkResources resources)
    {
        if (resources.Leaves.GetValueOrDefault(link.Service) is { Problem: not null } leaf)
        {
            yield return Describe($"linked service {link.Service}", leaf, "is not served", "keeps its last certificate");
        }

        if (link.Files is { } files && resources.Files.GetValueOrDefault(files) is { Problem: not null } material)
        {
            yield return Describe($"linked service {link.Service}", material, "is not served", "keeps its last TLS files");
        }
    }

    private static string Describe<T>(string subject, Loaded<T> loaded, string withoutValue, string withValue)
        where T : class => $"{subject} {(loaded.Value is null ? withoutValue : withValue)}: {loaded.Problem}";

    /// <summary>A bug in applying one snapshot must not end the loop that brings the next.</summary>
    private void OnChanged()
    {
        try
        {
            Publish();
        }
        catch (Exception failure)
        {
            _runtime.ReportBug(failure);
        }
    }

    private void Publish()
    {
        lock (_lock)
        {
            if (_input is not var (snapshot, links, _))
            {
                return;
            }

            // The gateway listens, and so passes its check, only after it has tried each link. A later link delays only its own calls.
            var resources = new LinkResources(_leaves.Current, _files.Current, Problems: []);
            _hasStarted = _hasStarted || links.Services.All(link =>
                resources.Leaves.ContainsKey(link.Service) && (link.Files is null || resources.Files.ContainsKey(link.Files)));
            if (!_hasStarted)
            {
                return;
            }

            ImmutableDictionary<string, Loaded<IPAddress[]>> hosts =
                _hosts.Current.SetItems(_hostNames.Skip(HostResolver.HostsMax).Select(static it => KeyValuePair.Create(it, _tooManyHosts)));
            string[] problems =
            [
                .. links.Services.SelectMany(link => ProblemsOf(link, resources)),
                .. from name in _hostNames
                   let host = hosts.GetValueOrDefault(name)
                   where host?.Problem is not null
                   select Describe($"host {name}", host, "cannot be resolved", "keeps its last addresses"),
            ];
            Report(problems, snapshot.Config.Service);
            _publish(ResolvedInstances.Apply(snapshot, hosts) with { Links = resources with { Problems = _problems } });
        }
    }

    private void Report(IReadOnlyList<string> problems, string gateway)
    {
        foreach (string problem in problems.Except(_problems, StringComparer.Ordinal))
        {
            _runtime.Logger.LinkProblem(gateway, problem);
        }

        foreach (string problem in _problems.Except(problems, StringComparer.Ordinal))
        {
            _runtime.Logger.LinkProblemEnded(gateway, problem);
        }

        _problems = problems;
    }
}
