using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The two clusters of a switch, and the steps that differ with its direction.</summary>
internal sealed class SwitchSides(ConsulClientOptions source, ConsulClientOptions target) : IDisposable
{
    /// <summary>The target once it has the source's tokens.</summary>
    private readonly DatacenterClient _restored = new("target", WithTokenOf(source, target)) { Flags = TargetFlags.NamesWithSourceToken };

    public DatacenterClient Source { get; } = new("source", source);

    public DatacenterClient Target { get; } =
        new("target", target is { Token: "", TokenFile: "" } ? WithTokenOf(source, target) : target) { Flags = TargetFlags.Names };

    public DatacenterSettings From => field ??= Source.ReadSettings();

    /// <summary>Relaying servers know only the source's tokens.</summary>
    public DatacenterSettings To => field ??= (IsBack ? Target : _restored).ReadSettings();

    public bool IsBack => From.IsK8sConsul;

    public MigrationStep Step => IsBack ? MigrationStep.Return : MigrationStep.Switch;

    public DatacenterClient Ours => IsBack ? Source : _restored;

    public DatacenterClient Theirs => IsBack ? Target : Source;

    /// <summary>The target's state before the switch. Its autopilot configuration is about its own servers, and so stays.</summary>
    public StateArchive Replaced => field ??= IsBack ? Target.Save() : Ours.Save(MigrationApi.Save(), known: null);

    /// <summary>A side knows the failed members only of the time since it started, so both are asked.</summary>
    public List<AgentMember> ListMembers() => IsBack ? Ours.ListMembers() : [.. Ours.ListMembers(), .. Theirs.ListMembers()];

    /// <param name="known">See <see cref="RecordSink"/>.</param>
    public StateArchive SaveSource(Inventory? known) => IsBack ? Ours.Save(MigrationApi.Save(), known) : Source.SaveComplete(From, known);

    /// <returns>The data in the form of the target.</returns>
    public StateArchive Convert(StateArchive original, Findings findings)
    {
        // Only our own view counts here, because our leader removes the nodes with serfHealth that it does not know.
        HashSet<string> clients = Ours.ListMembers()
            .Where(static member => member.Status == (int)MemberStatus.Alive)
            .Where(static member => member.Tags.GetValueOrDefault("role") == Gossip.ConsulTags.ClientRole)
            .Select(static member => member.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        StateArchive imported = IsBack ? original : original.Import(findings, (Mesh.FormatVersion)Replaced.Header.Version);
        StateArchive copy = Handover.Prepare(imported, findings, clients);
        copy = ReadIndexes.Raise(copy, withPeerRows: IsBack && To.Has(ReadIndexes.FirstWithPeers)).Taking(CommandType.Autopilot, Replaced);
        return IsBack ? new LegacyExport(copy, From, findings).Convert() : copy;
    }

    /// <summary>Finds what the target would not store of converted records. On the way back, the conversion has found that.</summary>
    /// <returns>The state that they give.</returns>
    public Inventory Check(StateArchive copy, Findings findings) => IsBack ? copy.ToInventory() : ImportRules.Check(copy, findings);

    /// <returns>By key, the lock delays that may run at the source, and how many of them are only assumed.</returns>
    public (Dictionary<string, TimeSpan> Delays, int Assumed) FindLockDelays(StateArchive earlier, StateArchive later, LockEvidence? ours)
    {
        // Release 2.4 neither tells its delays, nor ends their placeholders before it releases the writes.
        if (IsBack || ours is null)
        {
            return (ours?.LockDelays ?? [], 0);
        }

        Dictionary<string, TimeSpan> candidates = LockDelays.Candidates(earlier, later);
        (List<string> delayed, List<string> unknown) = LockDelays.Examine(candidates.Keys, Source.FindDelayed);
        return (delayed.Concat(unknown).ToDictionary(static key => key, key => candidates[key], StringComparer.Ordinal), unknown.Count);
    }

    /// <param name="expected">The inventory of the copy.</param>
    /// <returns>The target's state afterwards.</returns>
    public Inventory Restore(StateArchive copy, Inventory expected, ulong hold, DateTimeOffset now)
    {
        if (!IsBack)
        {
            StateArchive marked = copy with { Records = [.. copy.Records, SnapshotImport.MarkOfSwitch] };
            Ours.Restore(marked, now, archive => MigrationApi.Restore(hold, archive));
            return Ours.Save(MigrationApi.Save(), expected).ToInventory();
        }

        // Their servers know nothing of holds, and another command may have put them in use while this one was stopped.
        StateArchive complete = Handover.WithServersOf(Replaced, copy);
        RequireHold(hold);
        Target.Restore(complete, now);
        return _restored.SaveComplete(To, expected).ToInventory();
    }

    /// <summary>Ends sessions in the target's copy, and then gives the target the data.</summary>
    public void Commit(ulong hold, ulong sourceIndex, List<string> ended)
    {
        if (IsBack)
        {
            _restored.DestroySessions(ended);
        }

        var request = new CommitRequest(IsBack ? [] : [.. ended.Take(CommitRequest.SessionsMax)]);
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, MigrationJsonContext.Default.CommitRequest);
        Ours.Send("committing the switch at", MigrationApi.Commit(hold, sourceIndex, body));
    }

    public void RequireHold(ulong hold)
    {
        if (Ours.ReadMigration().Stage != hold)
        {
            throw new CommandFailedException("The hold has ended during the copy, by -hold-timeout or with a change of the leader.");
        }
    }

    public void Dispose()
    {
        Source.Dispose();
        Target.Dispose();
        _restored.Dispose();
    }

    private static ConsulClientOptions WithTokenOf(ConsulClientOptions owner, ConsulClientOptions options) =>
        options with { Token = owner.Token, TokenFile = owner.TokenFile };
}
