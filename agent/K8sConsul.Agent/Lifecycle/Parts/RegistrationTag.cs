using System.Globalization;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Tells the other servers what this server's own registrations take, so that the leader leaves room for them.</summary>
internal sealed partial class RegistrationTag(LocalRegistry registry, GossipPool lan, TimeProvider time, ILogger logger)
{
    private const long Mebibyte = 1024 * 1024;

    /// <summary>Bounds the passes over the registrations, and the broadcasts, while many registrations arrive.</summary>
    private static readonly TimeSpan _pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Without a change of the registry, only the outputs of checks can grow.</summary>
    private static readonly TimeSpan _idleInterval = TimeSpan.FromMinutes(1);

    private readonly RegistrationMeter _meter = new();
    private long _announcedMebibytes;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed = registry.NextChange;
            long bytes = _meter.Measure(registry.State.Current);

            // A size that hovers around a whole mebibyte is not announced again and again.
            if (bytes / Mebibyte > _announcedMebibytes || (bytes + (Mebibyte / 2)) / Mebibyte < _announcedMebibytes)
            {
                _announcedMebibytes = bytes / Mebibyte;
                await AnnounceAsync(_announcedMebibytes, cancellationToken).ConfigureAwait(false);
            }

            await changed.WaitAsync(_idleInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Delay(_pause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task AnnounceAsync(long mebibytes, CancellationToken cancellationToken)
    {
        string text = mebibytes.ToString(CultureInfo.InvariantCulture);
        try
        {
            await lan.UpdateTagsAsync(
                tags => mebibytes == 0 ? tags.Remove(ConsulTags.RegisteredTag) : tags.SetItem(ConsulTags.RegisteredTag, text),
                cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException failure)
        {
            // Unless the tags are too long, they are set, and the next exchange of state carries them.
            LogNotAnnounced(failure.Message);
        }
    }

    [LoggerMessage(2454, LogLevel.Warning, "failed to broadcast the size of this server's registrations: error={Error}")]
    private partial void LogNotAnnounced(string error);
}
