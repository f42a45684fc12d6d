namespace K8sConsul.Registrator.Sync;

/// <summary>One direction of service sync. Only the holder of the Lease may call it.</summary>
internal interface ISyncDirection
{
    /// <summary>Reconciles until it is cancelled. What it wrote stays.</summary>
    Task RunAsync(CancellationToken stop);

    /// <summary>Removes what this installation wrote.</summary>
    /// <returns>False if a removal was refused.</returns>
    Task<bool> PurgeAsync(CancellationToken stop);
}
