using K8sConsul.Gossip;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Membership;

/// <summary>Reports that another machine has this agent's node ID.</summary>
public sealed partial class GossipPool
{
    /// <summary>Why this agent must not act as its node, or null.</summary>
    public string? IdentityRefusal =>
        _view.Conflict is { IsRefused: true } conflict ? NodeIdTexts.InUse(conflict.Name, conflict.Address) : null;

    /// <summary>The same as <see cref="IdentityRefusal"/>, but it waits while the core checks another member with its node ID.</summary>
    public async ValueTask<string?> FindIdentityRefusalAsync(CancellationToken cancellationToken)
    {
        while (_view.Conflict is { } conflict)
        {
            if (conflict.IsRefused)
            {
                return NodeIdTexts.InUse(conflict.Name, conflict.Address);
            }

            Task changed = _membersChanged.Next;
            if (_view.Conflict == conflict)
            {
                await changed.WaitAsync(cancellationToken);
            }
        }

        return null;
    }

    private void ReportConflict(IdentityConflict? before, IdentityConflict? now)
    {
        if (now is { IsRefused: true })
        {
            LogIdentityRefused(NodeIdTexts.InUse(now.Name, now.Address));
        }
        else if (before is { IsRefused: true })
        {
            LogIdentityFree(before.Name, before.Address);
            Tell(new IdentityFreed());
        }
    }

    [LoggerMessage(EventId = 3116, Level = LogLevel.Error, Message = "memberlist: This agent is refused: {Reason}")]
    private partial void LogIdentityRefused(string reason);

    [LoggerMessage(
        EventId = 3117,
        Level = LogLevel.Information,
        Message = "memberlist: The agent with this node ID has stopped responding, taking its place: name={Name} address={Address}")]
    private partial void LogIdentityFree(string name, MemberAddress address);
}
