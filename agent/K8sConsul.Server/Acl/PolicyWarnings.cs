using System.Text;
using K8sConsul.Acl;
using K8sConsul.State;
using K8sConsul.State.Acl;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl;

/// <summary>Logs the parts of stored rules that have no effect, whether they came by the API, a restore or replication.</summary>
internal sealed partial class PolicyWarnings(ILogger logger)
{
    private const int ProblemsShownMax = 5;

    private readonly TokenFollower _tokens = new();
    private (int Restores, ulong Index) _checked;

    /// <summary>Reports each version of a record once.</summary>
    public void Check(StateSnapshot state)
    {
        ulong since = state.Restores == _checked.Restores ? _checked.Index : 0;
        _checked = (state.Restores, state.AppliedIndex);
        foreach (PolicyRecord policy in state.AclPolicies().Policies.Where(policy => policy.ModifyIndex > since))
        {
            Report("policy " + policy.Name, policy.Rules, isLegacy: false);
        }

        foreach (TokenRecord token in _tokens.MoveTo(state).Added.Where(static token => token.LegacyType == TokenRecord.ClientType))
        {
            Report(token.ToString(), token.LegacyRules, isLegacy: true);
        }
    }

    private void Report(string owner, string rules, bool isLegacy)
    {
        if (RuleText.Read(rules, isLegacy).Problems is { Count: > 0 } problems)
        {
            IEnumerable<PolicyProblem> worst = problems.OrderByDescending(static problem => problem.Severity).Take(ProblemsShownMax);
            LogIgnored(owner, problems.Count, string.Join("; ", worst.Select(static problem => problem.Message)));
        }

        if (Encoding.UTF8.GetByteCount(rules) > RuleText.BytesMax)
        {
            LogTooLarge(owner, RuleText.BytesMax);
        }
    }

    [LoggerMessage(1242, LogLevel.Warning, "some ACL rules have no effect: in={Owner} count={Count} problems={Problems}")]
    private partial void LogIgnored(string owner, int count, string problems);

    [LoggerMessage(1243, LogLevel.Warning, "ACL rules are in force, but too large to be written again: in={Owner} max_bytes={Limit}")]
    private partial void LogTooLarge(string owner, int limit);
}
