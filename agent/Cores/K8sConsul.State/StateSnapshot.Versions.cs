namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <summary>Whether a command with fields of version 2.0 was ever applied, which shows that all servers can read them.</summary>
    public bool KnowsVersion2Fields => IndexOf(IndexNames.Version2Fields, watches: null) > 0;
}
