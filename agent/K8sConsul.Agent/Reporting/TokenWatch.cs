using K8sConsul.Acl;
using K8sConsul.Agent.Acl;
using K8sConsul.Api.Tokens;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Checks that the tokens which the agent uses for others are of any use. Nothing else would notice: DNS responds with NXDOMAIN, and a
/// request without a token gets an empty list, or a denial that looks like the caller's fault. The agent's other tokens need no such
/// check, because its reports, syncs and replication fail when they are denied.
/// </summary>
/// <param name="notFound">The DNS queries that have got NXDOMAIN since the start: all, and those for services.</param>
internal sealed class TokenWatch(AgentTokens tokens, ITokenResolver resolver, Func<(long Names, long Services)> notFound, JobBoard jobs)
{
    private const string AnonymousSecret = "anonymous";

    /// <summary>The checks of one minute.</summary>
    private const int SamplesMax = 6;

    /// <summary>Fewer are somebody's experiment, at an agent whose DNS may well have no users.</summary>
    private const int NamesNotFoundMin = 3;

    /// <summary>The values of <c>notFound</c> at the last checks, the oldest first.</summary>
    private readonly Queue<(long Names, long Services)> _samples = new([(0, 0)]);

    /// <summary>Most checks are served from the cache of tokens.</summary>
    public async Task CheckAsync(CancellationToken cancellationToken)
    {
        (long Names, long Services) missed = SampleNotFound();
        await CheckAsync("default", () => FindErrorAsync("default", tokens.Default, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        await CheckAsync("dns", () => FindDnsErrorAsync(missed, cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Those of the last minute.</returns>
    private (long Names, long Services) SampleNotFound()
    {
        (long Names, long Services) total = notFound();
        (long Names, long Services) before = _samples.Count == SamplesMax ? _samples.Dequeue() : _samples.Peek();
        _samples.Enqueue(total);
        return (total.Names - before.Names, total.Services - before.Services);
    }

    private async Task CheckAsync(string name, Func<Task<string?>> findError, CancellationToken cancellationToken)
    {
        Job job = jobs.Job(JobKinds.Token, name);
        using JobWork work = job.Begin();
        try
        {
            job.Record(await findError().ConfigureAwait(false));
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The top of a loop. A token that cannot be looked up fails its requests just the same.
            job.Failed($"the {name} token cannot be looked up: {failure.Message}");
        }
    }

    /// <summary>A token with any rule is narrow on purpose, also if the rule denies everything.</summary>
    private async Task<string?> FindErrorAsync(string name, string secret, CancellationToken cancellationToken)
    {
        if (secret is "" or AnonymousSecret)
        {
            return null;
        }

        if (await resolver.ResolveAsync(secret, cancellationToken).ConfigureAwait(false) is not { } rights)
        {
            string error = $"the {name} token does not exist, or has expired";
            return name == "dns" && secret == tokens.Agent ? $"{error}; it is also the agent token" : error;
        }

        // Without rules, the default policy decides about all resources alike. Rights without an accessor are those of down_policy.
        bool permitsNothing = rights is { RuleSets.Count: 0, AccessorId.Length: > 0 } && !rights.MayAny(AclAccess.Read, AclResource.Node);
        return permitsNothing ? $"the {name} token has no rules, so it permits nothing; its policies may have been deleted" : null;
    }

    /// <summary>Without a token of its own, DNS uses the default or the anonymous token. Those need no rights until DNS is used.</summary>
    private async Task<string?> FindDnsErrorAsync((long Names, long Services) missed, CancellationToken cancellationToken)
    {
        string secret = tokens.Dns;
        if (secret != tokens.Default && await FindErrorAsync("dns", secret, cancellationToken).ConfigureAwait(false) is { } error)
        {
            return error;
        }

        if (missed.Names < NamesNotFoundMin
            || await resolver.ResolveAsync(secret, cancellationToken).ConfigureAwait(false) is not { } rights)
        {
            return null;
        }

        string because = secret.Length == 0 ? "because no DNS token is set, and the anonymous token" : "because their token";

        // An instance of a service is visible only together with its node.
        if (!rights.MayAny(AclAccess.Read, AclResource.Node))
        {
            return $"DNS queries get NXDOMAIN, {because} may read no node, and so no instance of any service";
        }

        bool hidesServices = missed.Services >= NamesNotFoundMin && !rights.MayAny(AclAccess.Read, AclResource.Service);
        return hidesServices ? $"DNS queries for services get NXDOMAIN, {because} may read no service" : null;
    }
}
