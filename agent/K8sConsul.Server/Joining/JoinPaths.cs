namespace K8sConsul.Server.Joining;

/// <summary>The routes for joining, which the commands and the audit log name too.</summary>
public static class JoinPaths
{
    /// <summary>A slash and an ID follow in a deletion.</summary>
    public const string Token = "/v1/cluster/join-token";

    public const string Tokens = "/v1/cluster/join-tokens";

    /// <summary>The node's name follows.</summary>
    public const string Node = "/v1/cluster/node/";

    /// <summary>With this parameter, <see cref="Node"/> also removes a live member.</summary>
    public const string Force = "force";

    /// <summary>The status with which <see cref="Node"/> refuses a live member.</summary>
    public const int StillAliveStatus = 423;

    /// <summary>From the server that a machine has contacted to the leader.</summary>
    public const string Enrol = "/v1/internal/cluster/enrol";
}
