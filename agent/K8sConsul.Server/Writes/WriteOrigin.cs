namespace K8sConsul.Server.Writes;

/// <summary>Who wants a command to be proposed.</summary>
internal enum WriteOrigin
{
    /// <summary>A caller of the API, who can be refused and can try again.</summary>
    Request,

    /// <summary>
    /// A duty of the leader, such as the expiry of a session or the replication from the primary datacenter. It is refused only if a server
    /// could not read the command.
    /// </summary>
    Leader,
}
