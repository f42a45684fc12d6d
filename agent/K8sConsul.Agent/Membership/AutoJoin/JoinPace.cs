using K8sConsul.Clustering.Joining;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Counts the attempts to join one list of addresses, and keeps their short pauses from filling the log.</summary>
/// <remarks>It is created with the first attempt, which is logged.</remarks>
internal sealed class JoinPace(JoinPauses pauses, TimeProvider time, ILogger logger)
{
    private int _attempts = 1;
    private long _logged = time.GetTimestamp();

    /// <summary>The pause after the latest attempt.</summary>
    public TimeSpan Pause { get; private set; } = pauses.After(attempts: 1, Random.Shared.NextDouble());

    /// <summary>Counts another attempt.</summary>
    /// <returns>Its logger. After short pauses, only one attempt in each interval is logged.</returns>
    public ILogger BeginAttempt()
    {
        bool isShort = Pause < pauses.Interval;
        if (isShort)
        {
            Pause = pauses.After(++_attempts, Random.Shared.NextDouble());
        }

        if (isShort && time.GetElapsedTime(_logged) < pauses.Interval)
        {
            return NullLogger.Instance;
        }

        _logged = time.GetTimestamp();
        return logger;
    }

    /// <summary>The agent has found its servers. If it loses them, so do all other agents, and they must not hurry together.</summary>
    public void EndShortPauses() => Pause = pauses.Interval;
}
