using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Modules;

/// <summary>Collects the modules of a server and their routes.</summary>
/// <param name="parts">Null on a client agent, where the list collects only routes without handlers.</param>
internal sealed class ModuleList(RouteSettings settings, (ServerContext Server, ClusterParts Cluster)? parts) : IDisposable
{
    private readonly List<IServerModule> _modules = [];
    private readonly List<ApiRoute> _routes = [];

    public IReadOnlyList<ApiRoute> Routes => _routes;

    /// <param name="create">Called at once on a server, and never on a client agent.</param>
    public void Add<T>(Func<ServerContext, ClusterParts, T> create)
        where T : class, IServerModule<T>
    {
        T? module = null;
        if (parts is var (server, cluster))
        {
            module = create(server, cluster);
            _modules.Add(module);
        }

        _routes.AddRange(T.Routes(new RouteBinder<T>(module, settings)));
    }

    /// <summary>Returns a module that was added earlier.</summary>
    public T Get<T>()
        where T : class, IServerModule =>
        _modules.OfType<T>().FirstOrDefault() ?? throw new InvalidOperationException($"{typeof(T).Name} must be added before its users");

    public IEnumerable<Loop> ServerLoops() => _modules.SelectMany(static module => module.ServerLoops());

    public IEnumerable<LeaderDuty> LeaderDuties() => _modules.SelectMany(static module => module.LeaderDuties());

    public void Dispose()
    {
        foreach (IDisposable module in _modules.OfType<IDisposable>().Reverse())
        {
            module.Dispose();
        }
    }
}
