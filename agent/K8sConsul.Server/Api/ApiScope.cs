namespace K8sConsul.Api;

/// <summary>Which agent can handle a request.</summary>
public enum ApiScope
{
    /// <summary>The agent that received the request, from its local state.</summary>
    Agent,

    /// <summary>Any server of the datacenter, once its state is fresh enough for the requested consistency mode.</summary>
    Read,

    /// <summary>The leader of the datacenter.</summary>
    Leader,

    /// <summary>Any server, unless the operation declares a further need.</summary>
    Server,
}
