namespace K8sConsul.Server.Settings;

/// <summary>The settings that an agent's HTTP port applies to cluster requests before it passes them on. Client agents have them too.</summary>
public sealed record RouteSettings
{
    /// <summary><c>limits.kv_max_value_size</c>.</summary>
    public long KvValueBytesMax { get; init; } = 512 * 1024;

    /// <summary><c>limits.txn_max_req_len</c>.</summary>
    public long TxnBytesMax { get; init; } = 512 * 1024;

    /// <summary>The opposite of <c>disable_kv_key_validation</c>. A reload can change it.</summary>
    public Func<bool> ValidatesKvKeys { get; init; } = static () => false;

    /// <summary>The opposite of <c>disable_coordinates</c>. A reload can change it.</summary>
    public Func<bool> HasCoordinates { get; init; } = static () => true;
}
