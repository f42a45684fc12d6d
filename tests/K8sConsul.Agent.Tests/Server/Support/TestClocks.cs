using K8sConsul.Server.Clocks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Support;

internal static class TestClocks
{
    /// <summary>The guard of a leader whose other voters report these clocks.</summary>
    public static ClockGuard Guard(TimeProvider own, IReadOnlyList<TimeProvider> others, ILogger<ClockGuard>? logger = null) => new(
        _ => Task.FromResult<IReadOnlyList<DateTimeOffset>?>([.. others.Select(static clock => clock.GetUtcNow())]),
        own,
        logger ?? NullLogger<ClockGuard>.Instance);
}
