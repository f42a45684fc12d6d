namespace K8sConsul.Clustering.Sync;

/// <summary>The kinds of request that change the catalog.</summary>
public enum SyncWrite
{
    Node,
    Service,
    Check,
    ServiceRemoval,
    CheckRemoval,
}

/// <summary>Is told what became of the requests of a <see cref="SyncRun"/>. An ID is that of the node, the service or the check.</summary>
public interface ISyncLog
{
    void Written(SyncWrite write, string id);

    void Denied(SyncWrite write, string id);

    void Failed(SyncWrite write, string id, string error);

    void SyncFailed(SyncStep step, string error);
}
