namespace K8sConsul.Api;

/// <summary>Who can answer a call.</summary>
public enum ApiScope
{
    /// <summary>The agent that the client speaks to, from what it knows itself.</summary>
    Agent,

    /// <summary>Any server of the datacenter, once it is fresh enough for the consistency asked for.</summary>
    Read,

    /// <summary>The leader of the datacenter.</summary>
    Leader,

    /// <summary>A server; the handler itself says how fresh it must be.</summary>
    Server,
}
