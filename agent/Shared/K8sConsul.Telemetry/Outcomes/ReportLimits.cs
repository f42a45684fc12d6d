namespace K8sConsul.Outcomes;

/// <summary>The intervals and bounds that proxies, agents and servers agree on.</summary>
public static class ReportLimits
{
    /// <summary>Stands for the subjects and services that exceed a limit. It is no valid service name.</summary>
    public const string Other = "(other)";

    /// <summary>The jobs, and the traffic counters, of one board.</summary>
    public const int CountersMax = 4096;

    /// <summary>The jobs in the report of one part.</summary>
    public const int JobsMax = 32;

    /// <summary>The traffic rows in the report of one part.</summary>
    public const int TrafficRowsMax = 256;

    public const int FactsMax = 64;

    public const int ErrorLengthMax = 300;

    public const int NameLengthMax = 256;

    public const int PartBytesMax = 256 * 1024;

    /// <summary>The period that the counts of a report cover.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(60);

    public static readonly TimeSpan ProxyInterval = TimeSpan.FromSeconds(5);

    /// <summary>Shortens an error visibly, because the beginning of a sentence can advise the opposite of the whole.</summary>
    public static string CutError(string text) => text.Length <= ErrorLengthMax ? text : Cut(text, ErrorLengthMax - 1) + "…";

    /// <summary>Shortens a text, without splitting a surrogate pair.</summary>
    public static string Cut(string text, int lengthMax)
    {
        if (text.Length <= lengthMax)
        {
            return text;
        }

        return text[..(char.IsHighSurrogate(text[lengthMax - 1]) ? lengthMax - 1 : lengthMax)];
    }
}
