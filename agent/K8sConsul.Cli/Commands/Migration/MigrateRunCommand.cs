using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

internal sealed class MigrateRunCommand : MigrateCommand
{
    private readonly TargetFlags _target;
    private readonly AcceptedLosses _accepted;
    private readonly Flag<bool> _overwrite;

    public MigrateRunCommand(Terminal terminal)
        : base(terminal)
    {
        _target = new TargetFlags(Flags);
        _accepted = new AcceptedLosses(Flags);
        _overwrite = Flags.Bool("overwrite", "Replace the target's state even if it has data. That data is lost.");
    }

    protected override string UsageText => """
        Usage: consul migrate run [options] -target-http-addr=ADDRESS

          Copies a datacenter to new, empty servers. It then compares the snapshots of
          both sides, the responses of their APIs, and the decisions of intentions. The
          source is only read; pause its writers first. If the target runs HashiCorp's
          Consul, the state is converted as by "consul migrate export".

          The HTTP API options are for the source, the -target options for the target.
          The copy replaces the target's ACL tokens with those of the source.

          The exit code is 0 if both sides match, 2 if the copy was refused or they
          differ, and 1 on errors.

            $ consul migrate run -http-addr=old:8500 -target-http-addr=new:8500

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        ConsulClientOptions sourceOptions = Http.ToOptions(Terminal);
        ConsulClientOptions targetOptions = _target.ToOptions(Terminal);
        using var source = new DatacenterClient("source", sourceOptions);
        using var target = new DatacenterClient("target", targetOptions) { Flags = TargetFlags.Names };
        (DatacenterSettings from, DatacenterSettings to) = CheckSides(source, target);

        Progress($"Saving a snapshot of {from}");
        StateArchive original = source.SaveComplete(from);
        StateArchive copy = Handover.Prepare(from.IsK8sConsul ? original : original.Import(Findings), Findings);
        copy = to.IsK8sConsul ? copy : new LegacyExport(copy, from, Findings).Convert();
        Inventory expected = to.IsK8sConsul ? ImportRules.Check(copy, Findings) : copy.ToInventory();
        if (!Report(_accepted))
        {
            return StopForFindings();
        }

        Progress("Checking the target for data");
        Inventory present = target.Save().ToInventory();
        if (!_overwrite.Value && PrintItems(Comparison.DataOf(present, expected).Select(static id => $"On the target: {id}")))
        {
            return Stop("The target has data. Nothing was changed. Use empty servers, or discard that data with -overwrite.");
        }

        Progress($"Restoring it on {to}");
        target.Restore(copy, Terminal.Clock.GetUtcNow());

        // The target now has the source's tokens only. Agents that are already its members update their own nodes.
        Progress("Comparing the target with the snapshot");
        using var restored = new DatacenterClient(
            "restored target", targetOptions with { Token = sourceOptions.Token, TokenFile = sourceOptions.TokenFile })
        {
            Flags = TargetFlags.NamesWithSourceToken,
        };
        if (PrintItems(expected.NotIn(restored.SaveComplete(to).ToInventory())
            .Where(difference => !present.HasAgent(difference.Id.Node))
            .Select(static difference => $"Differs on the target: {difference.Id}: {difference.What}")))
        {
            return Stop("The target differs from the snapshot. Keep using the source, which is unchanged.");
        }

        Progress("Comparing the responses of both APIs");
        Inventory before = original.ToInventory();
        List<string> differences = new LiveComparison(source, restored, Findings).Differences(from, to, before, expected, present);

        // A write to the source also makes the responses differ, so it is reported first.
        Progress("Checking the source for writes since the snapshot");
        if (PrintItems(Comparison.Writes(before, source.SaveComplete(from).ToInventory()).Select(static id => $"Written: {id}")))
        {
            return Stop("The target lacks these writes. Stop the writers, then run again with -overwrite and the source's token for both.");
        }

        if (PrintItems(differences))
        {
            return Stop("The target responds differently. Keep using the source, which is unchanged.");
        }

        PrintCounts(expected.Ids);
        Progress("Both sides match. Stop the old servers, restart the clients, then run 'consul migrate finish'.");
        return ExitCode.Success;
    }

    private (DatacenterSettings From, DatacenterSettings To) CheckSides(DatacenterClient source, DatacenterClient target)
    {
        DatacenterSettings from = source.ReadSettings();
        DatacenterSettings to = target.ReadSettings();
        if (!from.IsK8sConsul && !to.IsK8sConsul)
        {
            throw new CommandFailedException("Neither side runs K8sConsul 2.0 or later.");
        }

        source.RequireOwnData(from);
        target.RequireOwnData(to);
        if (from.IsK8sConsul != to.IsK8sConsul)
        {
            source.CheckTopology(from, Findings);
        }
        else if (source.Send("listing the servers of", OperatorApi.RaftConfiguration()).Servers.Exists(server => server.ID == to.NodeId))
        {
            throw new CommandFailedException("Source and target are the same cluster.");
        }

        from.CheckTarget(to, Findings);
        return (from, to);
    }
}
