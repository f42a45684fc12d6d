namespace K8sConsul.Cli.Commands.Operator.Recovery;

/// <summary>What a call to a server's RPC port has shown.</summary>
internal enum PeerCondition
{
    /// <summary>No connection could be made. The server is stopped, or its machine is gone or cut off.</summary>
    Unreachable,

    /// <summary>It accepts connections, but did not say whether there is a leader.</summary>
    Undetermined,

    RunsWithoutLeader,

    HasLeader,

    /// <summary>The server at that address has no log, as after a reinstallation. It may have the lost server's name and ID.</summary>
    Empty,

    /// <summary>The server at that address has a log and another ID, and no leader.</summary>
    OtherServer,

    /// <summary>The server at that address has another ID, and a leader, which may be that of a new cluster.</summary>
    OtherServerHasLeader,
}
