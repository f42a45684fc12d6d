namespace K8sConsul.Api;

/// <summary>What of an endpoint belongs to the datacenter that manages access control for all (<c>primary_datacenter</c>).</summary>
public enum PrimaryShare
{
    /// <summary>Each datacenter answers for itself.</summary>
    Nothing,

    /// <summary>Changes. All datacenters have a copy to read.</summary>
    Writes,

    /// <summary>Reads too, in a datacenter without a copy of the tokens. Who may change a token depends on the token.</summary>
    TokenReads,
}
