using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Server.Leader;

namespace K8sConsul.Server.Modules;

/// <summary>One feature of a server, such as the key/value store. A module that is <see cref="IDisposable"/> is disposed at the stop.</summary>
internal interface IServerModule
{
    /// <summary>The loops that run on every server, from its start to its stop. The method is called once.</summary>
    IEnumerable<Loop> ServerLoops() => [];

    /// <summary>The loops that run while this server leads. The method is called once.</summary>
    IEnumerable<LeaderDuty> LeaderDuties() => [];
}

/// <summary>A module with its route table. The table is static, because client agents need it too, and create no modules.</summary>
internal interface IServerModule<TSelf> : IServerModule
    where TSelf : class, IServerModule<TSelf>
{
    static abstract IEnumerable<ApiRoute> Routes(RouteBinder<TSelf> bind);
}
