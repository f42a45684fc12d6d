namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>Whether a command with fields of version 2.0 was ever applied, which shows that all servers can read them.</summary>
    public bool KnowsVersion2Fields => IndexOf(IndexNames.Version2Fields, watches: null) > 0;

    /// <summary>Whether a record of the service mesh was ever stored, which shows that all servers implement the mesh.</summary>
    public bool KnowsMesh => IndexOf(IndexNames.MeshRecords, watches: null) > 0;
}
