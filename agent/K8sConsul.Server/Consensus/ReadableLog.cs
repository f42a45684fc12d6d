using System.Diagnostics;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// The log, for commands that older releases cannot read, or of which they would lose a part. The first one of a kind waits until all servers are upgraded.
/// </summary>
/// <param name="findObstacle">Says which server cannot read a kind of commands yet, or null. <see cref="Rpc.EntryReaders"/> asks them.</param>
public sealed class ReadableLog(ICommandLog log, StateStore store, Func<CommandType, CancellationToken, ValueTask<string?>> findObstacle) : ICommandLog
{
    /// <summary>The refusal of such fields begins with this text. Agents match it, so it must not change.</summary>
    public const string Version2Fields = "fields that are new in version 2.0";

    /// <inheritdoc cref="ICommandLog.ApplyAsync"/>
    /// <exception cref="ApiRefusedException">500: a server cannot read it.</exception>
    public async ValueTask<ApplyOutcome> ApplyAsync(StateCommand command)
    {
        CommandType? kind = command switch
        {
            { HasMeshRecords: true } => CommandType.MeshRecords,
            { HasVersion2Fields: true } => CommandType.Version2Fields,
            PreparedQueryCommand or PeeringCommand or ExportedServicesCommand => command.Type,
            AclSetCommand { Record: GrantRecord { TemplatedPolicies.Count: > 0 } or BindingRuleRecord { BindType: BindingRuleRecord.TemplatedPolicyType } } => CommandType.TemplatedPolicies,
            _ => null,
        };
        if (kind is { } later)
        {
            await RequireReadersAsync(later, CancellationToken.None).ConfigureAwait(false);
        }

        return await log.ApplyAsync(command).ConfigureAwait(false);
    }

    /// <summary>For who has more to do before the command than to make it.</summary>
    /// <exception cref="ApiRefusedException">500: a server cannot read such commands.</exception>
    public async ValueTask RequireReadersAsync(CommandType kind, CancellationToken cancellationToken)
    {
        StateSnapshot state = store.Current;
        (bool isKnown, string name) = kind switch
        {
            CommandType.PreparedQuery => (state.KnowsPreparedQueries, "prepared queries"),
            CommandType.Peering => (state.KnowsPeerings, "peerings"),
            CommandType.ExportedServices => (state.KnowsPeerings, "exported services"),
            CommandType.TemplatedPolicies => (state.KnowsTemplatedPolicies, "templated policies"),
            CommandType.Version2Fields => (state.KnowsVersion2Fields, Version2Fields),
            CommandType.MeshRecords => (state.KnowsMesh, "service mesh records"),
            _ => throw new UnreachableException(),
        };

        // Whoever has read one such command can read all.
        if (!isKnown && await findObstacle(kind, cancellationToken).ConfigureAwait(false) is { } obstacle)
        {
            throw ApiRefusedException.Failed($"{name} cannot be stored yet: {obstacle}", RefusalCode.UpgradeRequired);
        }
    }
}
