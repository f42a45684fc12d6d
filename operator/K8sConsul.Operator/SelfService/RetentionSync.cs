using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Brings the retention rules in line with <c>spec.history</c> of the ConsulKeys resources.</summary>
/// <param name="reportFirstRule">Called for the resource that gets a rule while the cluster has none.</param>
internal sealed class RetentionSync(SyncContext context, Func<ConsulKeys, Task> reportFirstRule)
{
    private readonly Dictionary<OwnerMark, SyncResult> _failures = [];

    /// <summary>Call it before the keys are written, so that the values that they replace enter the history.</summary>
    public async Task RunAsync()
    {
        RetentionClaim[] claims =
        [
            .. context.All<ConsulKeys>().Select(one => new RetentionClaim(
                context.MarkOf(one.Declared), context.GrantOf(one.Declared), one.Declared.Failure is null ? one.Resource.Spec : null)),
        ];
        List<KvRetentionEntry> stored;
        try
        {
            stored = await context.SendAsync(KvHistoryApi.Rules(""));
        }
        catch (ConsulException refused) when (SyncContext.IsRefusal(refused))
        {
            // Older servers have no rules, which matters only to a resource that asks for one.
            foreach (RetentionClaim claim in claims.Where(static claim => claim.Spec?.History is not null))
            {
                _failures[claim.Mark] = ResultOf(refused);
            }

            return;
        }

        var plan = new RetentionPlan([.. claims, .. UnassignedClaims(stored)], stored, context.IsAbandoned);
        await ApplyAsync(plan, hasRules: stored.Count > 0);
    }

    /// <summary>Call it after the keys are written: a resource that cannot have its history still gets its keys.</summary>
    public void ReportFailures()
    {
        foreach ((Declared declared, _) in context.All<ConsulKeys>())
        {
            if (_failures.TryGetValue(context.MarkOf(declared), out SyncResult? failure))
            {
                declared.Fail(failure.Reason, failure.Message);
            }
        }
    }

    private static SyncResult ResultOf(ConsulException refused)
    {
        bool needsUpgrade = refused.StatusCode == 404 || refused.Code == RefusalCode.UpgradeRequired;
        return new SyncResult(needsUpgrade ? "UpgradeRequired" : SyncResult.ConsulError, "spec.history: " + refused.MessageWithBody);
    }

    /// <summary>A resource without a cluster has not moved to another one. It keeps its rule, as after any other mistake.</summary>
    private IEnumerable<RetentionClaim> UnassignedClaims(List<KvRetentionEntry> stored)
    {
        HashSet<OwnerMark?> owners = [.. stored.Select(static rule => OwnerMark.Parse(rule.Description))];
        return context.Unassigned
            .Where(declared => !declared.IsDeleting && owners.Contains(context.MarkOf(declared)))
            .OrderBy(static declared => declared.Key)
            .Select(declared => new RetentionClaim(context.MarkOf(declared), context.GrantOf(declared), Spec: null));
    }

    private async Task ApplyAsync(RetentionPlan plan, bool hasRules)
    {
        foreach ((OwnerMark owner, ReconcileException refusal) in plan.Refusals)
        {
            _failures[owner] = new SyncResult(refusal.Reason, refusal.Message);
        }

        // Deletions come first, because they free the bytes that the writes take.
        foreach (string prefix in plan.Deletions)
        {
            await context.SendAsync(KvHistoryApi.DeleteRule(prefix));
        }

        foreach ((OwnerMark owner, KvRetentionEntry rule) in plan.Writes)
        {
            var request = new KvRetentionRequest
            {
                Description = rule.Description,
                Versions = rule.Versions,
                MaxAge = rule.MaxAge,
                MaxBytes = rule.MaxBytes,
            };
            try
            {
                await context.SendAsync(KvHistoryApi.SetRule(rule.Prefix, request));
            }
            catch (ConsulException refused) when (SyncContext.IsRefusal(refused))
            {
                _failures[owner] = ResultOf(refused);
                continue;
            }

            if (!hasRules)
            {
                hasRules = true;
                await reportFirstRule(context.All<ConsulKeys>().First(one => one.Declared.Key == owner.Resource).Resource);
            }
        }
    }
}
