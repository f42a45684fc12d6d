using K8sConsul.Agent.Acl;
using K8sConsul.Api.Tokens;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Checks that the tokens which the agent uses for others still exist. Nothing else would notice: DNS responds with NXDOMAIN, and a
/// request without a token gets a denial that looks like the caller's fault. The agent token is checked by each report.
/// </summary>
internal sealed class TokenWatch(AgentTokens tokens, ITokenResolver resolver, JobBoard jobs)
{
    /// <summary>Most checks are served from the cache of tokens.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        await CheckAsync("default", tokens.Default, cancellationToken).ConfigureAwait(false);
        await CheckAsync("dns", tokens.Dns == tokens.Default ? string.Empty : tokens.Dns, cancellationToken).ConfigureAwait(false);
    }

    private async Task CheckAsync(string name, string secret, CancellationToken cancellationToken)
    {
        try
        {
            bool exists = secret.Length == 0 || await resolver.ResolveAsync(secret, cancellationToken).ConfigureAwait(false) is not null;
            jobs.Job(JobKinds.Token, name).Record(exists ? null : $"the {name} token does not exist, or has expired");
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The top of a loop. A token that cannot be looked up fails its requests just the same.
            jobs.Job(JobKinds.Token, name).Failed($"the {name} token cannot be looked up: {failure.Message}");
        }
    }
}
