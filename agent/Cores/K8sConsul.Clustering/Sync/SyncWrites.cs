using System.Diagnostics;

namespace K8sConsul.Clustering.Sync;

internal static class SyncWrites
{
    /// <summary>The write as the object of a sentence.</summary>
    public static string Describe(this SyncWrite write, string id) => write switch
    {
        SyncWrite.Node => "the node",
        SyncWrite.Service => $"the service {id}",
        SyncWrite.Check => $"the check {id}",
        SyncWrite.ServiceRemoval => $"the removal of the service {id}",
        SyncWrite.CheckRemoval => $"the removal of the check {id}",
        _ => throw new UnreachableException(write.ToString()),
    };
}
