using K8sConsul.Api;

namespace K8sConsul.Server.Modules;

/// <summary>One feature of a server, such as the key/value store. A module that is <see cref="IDisposable"/> is disposed at the stop.</summary>
internal interface IServerModule
{
    /// <summary>
    /// The loops that run while this server leads. The method is called once; each loop starts again in every term of leadership.
    /// </summary>
    IEnumerable<Func<CancellationToken, Task>> LeaderDuties() => [];

    /// <summary>Whether the duties go on while this server is quarantined. Duties that act on the state must not.</summary>
    bool LeadsInQuarantine => false;
}

/// <summary>A module with its route table. The table is static, because client agents need it too, and create no modules.</summary>
internal interface IServerModule<TSelf> : IServerModule
    where TSelf : class, IServerModule<TSelf>
{
    static abstract IEnumerable<ApiRoute> Routes(RouteBinder<TSelf> bind);
}
