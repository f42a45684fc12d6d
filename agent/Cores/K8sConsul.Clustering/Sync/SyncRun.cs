using System.Collections.Immutable;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Sync;

/// <summary>One full or partial sync: carries out a plan and marks what the catalog has confirmed.</summary>
public sealed class SyncRun(LocalState state, ICatalogSync catalog, ISyncTokens tokens, ISyncLog log)
{
    /// <summary>The notes and output of a refused check are left out if they have more characters than this.</summary>
    private const int CheckTextLengthMax = 16 * 1024;

    private const string OmittedOutput = "The notes and the output of this check are left out, because the servers have refused them.";

    private readonly List<string> _errors = [];
    private string? _denial;
    private string? _readError;

    /// <summary>Why the run did not end as <see cref="SyncOutcome.Done"/>; null if that is not known.</summary>
    public string? Error => _errors.FirstOrDefault() ?? _denial ?? _readError;

    private string AgentToken => tokens.Agent.Length > 0 ? tokens.Agent : tokens.Default;

    /// <summary>Call it once. Its only asynchronous steps are the calls of the catalog.</summary>
    /// <remarks>
    /// A registration writes all of a service, so the tags that the catalog owns are read first: whoever set them there must not lose
    /// them because the agent changes something else.
    /// </remarks>
    public Task<SyncOutcome> RunAsync(SyncStep step, CancellationToken stop) =>
        step == SyncStep.Full || state.Current.Services.Values.Any(static s => !s.InSync && s.CatalogOwnsTags)
            ? FullAsync(stop)
            : SendAsync(SyncStep.Partial, stop);

    /// <summary>Compares with the catalog, then syncs.</summary>
    private async Task<SyncOutcome> FullAsync(CancellationToken stop)
    {
        string token = AgentToken;
        RemoteRead read = await catalog.ReadAsync(token, stop).ConfigureAwait(false);
        if (read.Answer.IsDenied)
        {
            log.SyncFailed(SyncStep.Full, read.Answer.Error);
            _readError = read.Answer.Error;
            return await SyncWithoutComparisonAsync(stop).ConfigureAwait(false);
        }

        if (read.Answer.Outcome == CatalogOutcome.Refused)
        {
            // The node's records are too large for one response. Changes need no comparison.
            if (state.Refusals.ReadError is null)
            {
                log.SyncFailed(SyncStep.Full, read.Answer.Error);
            }

            state.Refusals.ReadError = read.Answer.Error;
            state.RetryDenied(static _ => true);
            return await SendAsync(SyncStep.Full, stop).ConfigureAwait(false);
        }

        if (read.Answer.Outcome != CatalogOutcome.Done || read.Node is null)
        {
            log.SyncFailed(SyncStep.Full, read.Answer.Error);
            _readError = read.Answer.Error;
            return SyncOutcome.Failed;
        }

        state.Refusals.ReadError = null;
        Inherit(read.Node, token);
        state.Reconcile(read.Node);
        if (state.Current.NodeInfoInSync)
        {
            state.Refusals.Remove(SyncWrite.Node, state.Node!.Id);
        }

        return await SendAsync(SyncStep.Full, stop).ConfigureAwait(false);
    }

    /// <summary>Only the comparison needs the agent token. What is known to differ is sent with its own token, as always.</summary>
    private async Task<SyncOutcome> SyncWithoutComparisonAsync(CancellationToken stop)
    {
        // Often one token does everything. Once it works again, the comparison finds what it could not write.
        string denied = AgentToken;
        state.RetryDenied(owner => !string.Equals(Token(owner.Token, owner.Source), denied, StringComparison.Ordinal));

        // These services take something from the catalog before they are written, so they read it with their own tokens.
        LocalSnapshot local = state.Current;
        IEnumerable<string> readers = local.Services.Values
            .Where(static service => service is { InSync: false, CatalogOwnsTags: true })
            .Select(service => ServiceToken(local, service.Id))
            .Except([denied], StringComparer.Ordinal);
        foreach (string token in readers)
        {
            RemoteRead read = await catalog.ReadAsync(token, stop).ConfigureAwait(false);
            if (read.Node is { } visible)
            {
                state.AdoptTags(visible);
            }
            else if (!read.Answer.IsDenied)
            {
                log.SyncFailed(SyncStep.Full, read.Answer.Error);
                _readError = read.Answer.Error;
                return SyncOutcome.Failed;
            }
        }

        SyncOutcome outcome = await SendAsync(SyncStep.Full, stop).ConfigureAwait(false);
        return outcome == SyncOutcome.Failed ? SyncOutcome.Failed : SyncOutcome.ReadDenied;
    }

    /// <summary>Sends what is marked as out of sync.</summary>
    private async Task<SyncOutcome> SendAsync(SyncStep step, CancellationToken stop)
    {
        if (state.Node is null)
        {
            return SyncOutcome.Failed;
        }

        // If this fails, everything else would fail the same way, or write the node's row besides.
        if (!state.Current.NodeInfoInSync)
        {
            await SyncNodeInfoAsync(stop).ConfigureAwait(false);
        }

        // The node is in the catalog now, so a read that does not show it was filtered.
        if (_errors.Count == 0 && !state.Current.UnknownChecks.IsEmpty)
        {
            await ReadUnknownChecksAsync(step, stop).ConfigureAwait(false);
        }

        if (_errors.Count == 0)
        {
            LocalSnapshot plan = state.Current;
            foreach (SyncOperation operation in SyncPlan.Of(plan, id => ServiceToken(plan, id), id => CheckToken(plan, id)))
            {
                stop.ThrowIfCancellationRequested();
                await ExecuteAsync(operation, step, stop).ConfigureAwait(false);
            }
        }

        if (_errors.Count == 0)
        {
            return _denial is null ? SyncOutcome.Done : SyncOutcome.Denied;
        }

        log.SyncFailed(step, string.Join("; ", _errors));
        return SyncOutcome.Failed;
    }

    /// <summary>Reads with the agent token, and then with the own token of each check that is still unknown.</summary>
    /// <remarks>Each report of a TTL check causes a partial sync, so only a full sync repeats the reads that have not helped.</remarks>
    private async Task ReadUnknownChecksAsync(SyncStep step, CancellationToken stop)
    {
        HashSet<string> tried = new(StringComparer.Ordinal);
        while (NextUnknownCheck(step, tried) is { } check)
        {
            string token = tried.Count == 0 ? AgentToken : Token(check.Token, check.Source);
            tried.Add(token);
            RemoteRead read = await catalog.ReadAsync(token, stop).ConfigureAwait(false);
            if (read.Answer.IsDenied)
            {
                NoteDenial($"the read of the check {check.Id}", read.Answer);
            }
            else if (read.Node is null && read.Answer.Outcome != CatalogOutcome.Refused)
            {
                _errors.Add(read.Answer.Error);
                return;
            }

            Inherit(read.Node ?? new RemoteNode(), token);
        }
    }

    private LocalCheck? NextUnknownCheck(SyncStep step, HashSet<string> tried)
    {
        LocalSnapshot local = state.Current;
        return local.UnknownChecks
            .Select(id => local.Checks[id])
            .Where(check => step == SyncStep.Full || check.Origin == StatusOrigin.Unread)
            .FirstOrDefault(check => !tried.Contains(Token(check.Token, check.Source)));
    }

    private void Inherit(RemoteNode remote, string token) =>
        state.Inherit(remote, token, isOwnRead: check => string.Equals(Token(check.Token, check.Source), token, StringComparison.Ordinal));

    private void NoteDenial(string what, CatalogAnswer answer) => _denial ??= $"ACLs deny {what}: {answer.Error}";

    private Task ExecuteAsync(SyncOperation operation, SyncStep step, CancellationToken stop) => operation switch
    {
        SyncOperation.RemoveService service when WaitsForFullSync(step, SyncWrite.ServiceRemoval, service.Id) => Task.CompletedTask,
        SyncOperation.RemoveCheck check when WaitsForFullSync(step, SyncWrite.CheckRemoval, check.Id) => Task.CompletedTask,
        SyncOperation.NodeInfo => SyncNodeInfoAsync(stop),
        SyncOperation.Service service => SyncServiceAsync(service, stop),
        SyncOperation.RemoveService service => RemoveServiceAsync(service.Id, stop),
        SyncOperation.Check check => SyncCheckAsync(check.Id, stop),
        SyncOperation.RemoveCheck check => RemoveCheckAsync(check.Id, stop),
        _ => throw new System.Diagnostics.UnreachableException(operation.ToString()),
    };

    private bool WaitsForFullSync(SyncStep step, SyncWrite removal, string id) =>
        step != SyncStep.Full && state.Refusals.Contains(removal, id);

    private async Task SyncNodeInfoAsync(CancellationToken stop)
    {
        NodeInfo node = state.Node!;
        CatalogAnswer answer = await RegisterNodeAsync(node, stop).ConfigureAwait(false);
        if (answer.Outcome == CatalogOutcome.Refused && !await TryKeepDescriptionAsync(node, stop).ConfigureAwait(false))
        {
            // The name or the ID is refused. It may belong to another agent, whose node must not get the services of this one.
            answer = answer with { Outcome = CatalogOutcome.Failed };
        }

        Report(SyncWrite.Node, node.Id, answer);
        if (answer.Outcome is CatalogOutcome.Done or CatalogOutcome.Refused || answer.IsDenied)
        {
            state.MarkNodeInfoInSync(node);
        }
    }

    /// <summary>Writes the node with the description that the catalog has of it, if any.</summary>
    private async Task<bool> TryKeepDescriptionAsync(NodeInfo node, CancellationToken stop)
    {
        RemoteRead read = await catalog.ReadAsync(AgentToken, stop).ConfigureAwait(false);
        if (read.Node is null)
        {
            return false;
        }

        NodeInfo kept = read.Node.Info is { } known
            ? known with { Id = node.Id, Name = node.Name, Address = node.Address }
            : WithoutDescription(node);
        CatalogAnswer answer = await RegisterNodeAsync(kept, stop).ConfigureAwait(false);
        return answer.Outcome == CatalogOutcome.Done;
    }

    private static NodeInfo WithoutDescription(NodeInfo node) => new() { Id = node.Id, Name = node.Name, Address = node.Address };

    private ValueTask<CatalogAnswer> RegisterNodeAsync(NodeInfo node, CancellationToken stop) =>
        catalog.RegisterAsync(new CatalogRegistration { Node = node, SkipNodeUpdate = false, Token = AgentToken }, stop);

    private async Task SyncServiceAsync(SyncOperation.Service operation, CancellationToken stop)
    {
        // What is newest now: the plan may be older than the last change.
        LocalSnapshot now = state.Current;
        if (!now.Services.TryGetValue(operation.Id, out LocalService? service) || service.InSync || !KnownHealth.MayWrite(now, service))
        {
            return;
        }

        // Its checks may have been refused only because the service was, and it must not appear without them.
        bool wasRefused = state.Refusals.Contains(SyncWrite.Service, service.Id);
        if (wasRefused)
        {
            state.RetryChecksOf(service.Id);
            now = state.Current;
        }

        string token = Token(service.Token, service.Source);
        ImmutableArray<LocalCheck> checks =
        [
            .. now.ChecksOf(service.Id)
                .Where(check => !check.InSync && string.Equals(CheckToken(now, check.Id), token, StringComparison.Ordinal)),
        ];
        ImmutableArray<LocalCheck> sent = checks;
        bool isJudged = service.IsJudged && checks.All(static check => check.IsJudged);
        CatalogAnswer answer =
            await RegisterAsync(service.Record, sent.Select(static c => c.Record), token, stop, isJudged).ConfigureAwait(false);
        bool isSplit = answer.Outcome == CatalogOutcome.Refused;
        if (isSplit && sent.Length > 1)
        {
            sent = [WorstFirst(checks).First()];
            answer = await RegisterAsync(service.Record, [sent[0].Record], token, stop).ConfigureAwait(false);
        }

        if (answer.Outcome == CatalogOutcome.Refused && sent is [{ Record: var worst }])
        {
            // An instance must not appear without the check that keeps it out of DNS. The check itself is synced below.
            sent = [];
            CheckRecord[] needed = worst.Status == CheckStatus.Critical ? [WithoutTexts(worst)] : [];
            answer = await RegisterAsync(service.Record, needed, token, stop).ConfigureAwait(false);
        }

        Report(SyncWrite.Service, service.Id, answer);
        Mark(service, sent, answer);
        if ((isSplit || wasRefused) && answer.Outcome is CatalogOutcome.Done or CatalogOutcome.Refused)
        {
            foreach (LocalCheck check in WorstFirst(now.ChecksOf(service.Id)))
            {
                stop.ThrowIfCancellationRequested();
                await SyncCheckAsync(check.Id, stop).ConfigureAwait(false);
            }
        }
    }

    /// <summary>In this order, an instance does not appear healthier than it is while its checks arrive one by one.</summary>
    private static IEnumerable<LocalCheck> WorstFirst(IEnumerable<LocalCheck> checks) =>
        checks.OrderByDescending(static check => KnownHealth.SeverityOf(check.Status));

    private static CheckRecord WithoutTexts(CheckRecord check) =>
        check with { ServiceTags = [], Notes = string.Empty, Output = OmittedOutput };

    private async Task SyncCheckAsync(string id, CancellationToken stop)
    {
        LocalSnapshot now = state.Current;
        if (!now.Checks.TryGetValue(id, out LocalCheck? check) || check.InSync || !KnownHealth.MayWrite(now, check))
        {
            return;
        }

        string token = CheckToken(now, id);
        LocalService? service = now.Services.GetValueOrDefault(check.ServiceId);

        // Its tags in the catalog may be newer than those known here.
        ServiceRecord? riding = service is { InSync: true, CatalogOwnsTags: true } ? null : service?.Record;

        // The catalog gives a check the tags of its service. It may have an earlier form of a refused service, which needs its health.
        CheckRecord alone = check.Record with { ServiceTags = [] };
        bool isAlone = state.Refusals.Contains(SyncWrite.Service, check.ServiceId);
        bool isJudged = check.IsJudged && service is null or { IsJudged: true };
        CatalogAnswer answer = isAlone
            ? await RegisterAsync(service: null, [alone], token, stop).ConfigureAwait(false)
            : await RegisterAsync(riding, [check.Record], token, stop, isJudged).ConfigureAwait(false);
        if (answer.Outcome == CatalogOutcome.Refused && !isAlone && service is not null)
        {
            answer = await RegisterAsync(service: null, [alone], token, stop).ConfigureAwait(false);
        }

        if (answer.Outcome == CatalogOutcome.Refused && alone.Notes.Length + alone.Output.Length > CheckTextLengthMax)
        {
            // The status matters more than the texts. The check still counts as refused, whatever becomes of this write.
            _ = await RegisterAsync(service: null, [WithoutTexts(alone)], token, stop).ConfigureAwait(false);
        }

        Report(SyncWrite.Check, id, answer);
        Mark(service: null, [check], answer);
    }

    private async Task<CatalogAnswer> RegisterAsync(
        ServiceRecord? service, IEnumerable<CheckRecord> checks, string token, CancellationToken stop, bool isJudged = false)
    {
        NodeInfo node = state.Node!;
        bool isNodeRefused = state.Refusals.Contains(SyncWrite.Node, node.Id);
        var registration = new CatalogRegistration
        {
            Node = isNodeRefused ? WithoutDescription(node) : node,
            SkipNodeUpdate = isNodeRefused || state.Current.NodeInfoInSync,
            Service = service,
            Checks = [.. checks],
            Token = token,
            IsJudged = isJudged,
        };
        CatalogAnswer answer = await catalog.RegisterAsync(registration, stop).ConfigureAwait(false);
        if (answer.Outcome == CatalogOutcome.Done && !isNodeRefused)
        {
            // A registration writes the node's row as well.
            state.MarkNodeInfoInSync(node);
        }

        // The catalog lacks the service of a check.
        return answer.Outcome == CatalogOutcome.Unknown ? answer with { Outcome = CatalogOutcome.Refused } : answer;
    }

    /// <summary>What is denied or refused is not sent again until it changes, or until the next full sync.</summary>
    private void Mark(LocalService? service, ImmutableArray<LocalCheck> checks, CatalogAnswer answer)
    {
        if (answer.Outcome != CatalogOutcome.Failed)
        {
            state.MarkInSync(service, checks, wasDenied: answer.Outcome != CatalogOutcome.Done);
        }

        // A refusal cannot always be told from a failure that ended just afterwards.
        if (answer.Outcome is CatalogOutcome.Failed or CatalogOutcome.Refused)
        {
            state.MarkInDoubt(service?.Id, checks.Select(static check => check.Id));
            return;
        }

        foreach (LocalCheck check in checks)
        {
            state.Refusals.Remove(SyncWrite.Check, check.Id);
        }
    }

    /// <summary>Logs the outcome of a write, and notes it for the outcome of the sync. A refusal that lasts is logged once.</summary>
    private void Report(SyncWrite write, string id, CatalogAnswer answer)
    {
        switch (answer.Outcome)
        {
            case CatalogOutcome.Done:
                state.Refusals.Remove(write, id);
                log.Written(write, id);
                break;
            case CatalogOutcome.PermissionDenied or CatalogOutcome.AclNotFound:
                state.Refusals.Remove(write, id);
                NoteDenial(write.Describe(id), answer);
                log.Denied(write, id);
                break;
            case CatalogOutcome.Refused:
                if (state.Refusals.Add(write, id, answer.Error))
                {
                    log.Failed(write, SyncRefusals.Shorten(id), SyncRefusals.Shorten(answer.Error));
                }

                break;
            default:
                log.Failed(write, id, answer.Error);
                _errors.Add(answer.Error);
                state.HasUnansweredWrite = true;
                break;
        }
    }

    private async Task RemoveServiceAsync(string id, CancellationToken stop)
    {
        if (!state.Current.DeletedServices.Contains(id))
        {
            return;
        }

        CatalogAnswer answer = await DeregisterAsync(
            new CatalogDeregistration(state.Node!.Name, ServiceId: id, CheckId: "", AgentToken),
            state.Current.DeletedServiceOwners.GetValueOrDefault(id),
            stop).ConfigureAwait(false);
        if (IsRemovalOver(answer, SyncWrite.ServiceRemoval, id))
        {
            state.ForgetDeletedService(id);
        }
        else
        {
            state.MarkInDoubt(id, []);
        }
    }

    private async Task RemoveCheckAsync(string id, CancellationToken stop)
    {
        if (!state.Current.DeletedChecks.ContainsKey(id))
        {
            return;
        }

        CatalogAnswer answer = await DeregisterAsync(
            new CatalogDeregistration(state.Node!.Name, ServiceId: "", CheckId: id, AgentToken),
            state.Current.DeletedCheckOwners.GetValueOrDefault(id),
            stop).ConfigureAwait(false);
        if (IsRemovalOver(answer, SyncWrite.CheckRemoval, id))
        {
            state.ForgetDeletedCheck(id);
        }
        else
        {
            state.MarkInDoubt(serviceId: null, [id]);
        }
    }

    /// <summary>Reports the outcome. A denied removal is over until the next full sync finds its entry in the catalog.</summary>
    private bool IsRemovalOver(CatalogAnswer answer, SyncWrite write, string id)
    {
        Report(write, id, answer.Outcome == CatalogOutcome.Unknown ? CatalogAnswer.Done : answer);
        return answer.Outcome is not (CatalogOutcome.Failed or CatalogOutcome.Refused);
    }

    /// <summary>
    /// Tries the agent token first, because an application's token often ends with the application. The owner's token is next, and then
    /// that of the request that removed it.
    /// </summary>
    /// <param name="owner">Null for what only the catalog had.</param>
    private async ValueTask<CatalogAnswer> DeregisterAsync(CatalogDeregistration request, RegistrationOwner? owner, CancellationToken stop)
    {
        CatalogAnswer answer = await catalog.DeregisterAsync(request, stop).ConfigureAwait(false);
        if (!answer.IsDenied || owner is null)
        {
            return answer;
        }

        List<string> others = [Token(owner.Token, owner.Source)];
        if (owner.RemovalToken is { } removalToken)
        {
            others.Add(Token(removalToken, RegistrationSource.Api));
        }

        foreach (string token in others.Except([request.Token], StringComparer.Ordinal))
        {
            answer = await catalog.DeregisterAsync(request with { Token = token }, stop).ConfigureAwait(false);
            if (!answer.IsDenied)
            {
                break;
            }
        }

        return answer;
    }

    private string ServiceToken(LocalSnapshot snapshot, string id)
    {
        LocalService service = snapshot.Services[id];
        return Token(service.Token, service.Source);
    }

    private string CheckToken(LocalSnapshot snapshot, string id)
    {
        LocalCheck check = snapshot.Checks[id];
        return Token(check.Token, check.Source);
    }

    private string Token(string own, RegistrationSource source) =>
        own.Length > 0 ? own
        : source == RegistrationSource.Config && tokens.ConfigFileRegistration.Length > 0 ? tokens.ConfigFileRegistration
        : tokens.Default;
}
