namespace K8sConsul.Registrator.Reconciliation;

/// <summary>Consul refuses a whole registration for one pair of metadata that is beyond these.</summary>
internal static class MetaLimits
{
    public const int PairsMax = 64;

    private const int KeyCharactersMax = 128;
    private const int ValueCharactersMax = 512;

    public static bool Takes(string key, string value) =>
        key.Length is > 0 and <= KeyCharactersMax && value.Length <= ValueCharactersMax
        && key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')
        && !key.StartsWith("consul-", StringComparison.OrdinalIgnoreCase);
}
