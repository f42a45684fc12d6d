using System.Net;
using k8s.Models;

namespace K8sConsul.Operator.Forwarding;

/// <summary>The condition <c>DnsForwarding</c>.</summary>
/// <param name="IsTrue">Names in the domain resolve in pods.</param>
public sealed record ForwardingState(bool IsTrue, string Reason, string Message, string? Instructions = null)
{
    public bool IsWarning => !IsTrue && Reason is not ("Written" or "LeftToYou" or "NoAddress");
}

/// <summary>What a ConsulCluster asks of the cluster DNS.</summary>
/// <param name="FileName">Used if the block gets a file of its own.</param>
/// <param name="IsManaged">False: the operator only gives instructions.</param>
public sealed record ForwardingRequest(CorefileBlock Block, string FileName, string ClusterDomain, bool IsManaged);

/// <summary>The desired configuration of the cluster DNS. It has the block only if all checks pass. Pure.</summary>
/// <param name="Verifies">A successful lookup replaces <paramref name="State"/>.</param>
public sealed record ForwardingPlan(ClusterDns Desired, ForwardingState State, ForwardingHistory? History = null, bool Verifies = false)
{
    /// <summary>The ConfigMap reaches the pods of CoreDNS within a minute, and they read it every half minute.</summary>
    private static readonly TimeSpan PropagationTime = TimeSpan.FromMinutes(3);

    /// <summary>Limits the reloads of CoreDNS where another controller keeps removing the block.</summary>
    private static readonly TimeSpan RewriteInterval = TimeSpan.FromMinutes(10);

    private static readonly ForwardingState Written =
        new(false, "Written", "the block is written; CoreDNS reloads its configuration within two minutes");

    public static ForwardingPlan Of(
        ForwardingRequest request, ClusterDns dns, IReadOnlyList<V1Pod> pods, ForwardingHistory? history, DateTime now)
    {
        ClusterDns without = dns.Without(request.Block);
        Corefile? corefile = without.CorefileOf(ClusterDns.CoreDns);
        CorefileBlock block = request.Block.ListeningLike(corefile);
        if (ValidateRequest(block, [request.ClusterDomain, .. corefile?.KubernetesZones ?? []]) is { } invalid)
        {
            return new(without, invalid);
        }

        string instructions = DnsInstructions.For(without, block);
        if (!request.IsManaged || !without.HasCoreDns)
        {
            (string reason, string cause) = request.IsManaged
                ? ("NoCoreDns", $"the operator cannot configure a cluster DNS without a {ClusterDns.MainFile}")
                : ("LeftToYou", "the cluster DNS must forward the domain");
            return new(without, new(false, reason, cause + ": see status.dnsInstructions", instructions), Verifies: request.IsManaged);
        }

        DnsFile file = without.FileFor(request.FileName);
        ClusterDns desired = without.With(file, block.AddTo(dns.Files.GetValueOrDefault(file, "")));
        if (ValidateFiles(without, desired, file, block.Domain) is { } refused)
        {
            return new(without, refused);
        }

        bool isCurrent = !dns.ChangesTo(desired).Any();
        string fingerprint = without.Fingerprint(block);
        if (isCurrent && CoreDnsHealth.FindBroken(pods, history?.At ?? DateTime.MinValue, now) is { } broken)
        {
            history = new ForwardingHistory(now, (fingerprint, broken.Metadata.Name));
        }

        if (history?.Rollback is { } rollback && rollback.Fingerprint == fingerprint
            && !CoreDnsHealth.FailsWithoutBlock(pods, rollback.Pod, history.At, now))
        {
            string message = $"the block was removed because the pod {ClusterDns.Namespace}/{rollback.Pod} failed: read its log. "
                + "To retry, change the Corefile, or set dns.forwarding to instructions and back to manage";
            return new(without, new(false, "RolledBack", message), history);
        }

        if (isCurrent)
        {
            return new(desired, Unverified(without, block, now - history?.At), history, Verifies: true);
        }

        if (history is { Rollback: null } && now - history.At < RewriteInterval && !dns.ChangesTo(without).Any())
        {
            string message = $"something removed the block from {file}; it is added again ten minutes after the last write";
            return new(without, new(false, "Contested", message, instructions), history);
        }

        return new(desired, Written, new ForwardingHistory(now));
    }

    private static ForwardingState? ValidateRequest(CorefileBlock block, IEnumerable<string> clusterDomains)
    {
        if (DnsZone.Validate(block.Domain, clusterDomains) is { } error)
        {
            return new(false, "InvalidDomain", $"spec.domain: {error}, so it is not forwarded; create a cluster with another domain");
        }

        return block.Address switch
        {
            "None" => new(false, "HeadlessService", "a headless DNS Service has no address to forward to: remove dns.clusterIP"),
            _ when IPAddress.TryParse(block.Address, out _) => null,
            _ => new(false, "NoAddress", "the DNS Service has no address yet"),
        };
    }

    private static ForwardingState? ValidateFiles(ClusterDns without, ClusterDns desired, DnsFile target, string domain)
    {
        static ForwardingState Malformed(DnsFile file) => new(false, "Unbalanced", $"{file} has missing or unmatched braces or quotes");

        foreach (DnsFile file in without.ServerFiles)
        {
            switch (Corefile.Parse(without.Files[file])?.Serves(domain))
            {
                case null:
                    return Malformed(file);
                case true:
                    return new(false, "ForeignBlock", $"{file} has another block for {domain}; remove it, and the operator adds its own");
            }
        }

        return Corefile.Parse(desired.Files[target])?.Serves(domain) == true ? null : Malformed(target);
    }

    private static ForwardingState Unverified(ClusterDns dns, CorefileBlock block, TimeSpan? sinceWrite)
    {
        if (DnsInstructions.ForNodeLocal(dns, block) is { } instructions)
        {
            return new(false, "NodeLocalDns", "NodeLocal DNSCache must forward the domain too: see status.dnsInstructions", instructions);
        }

        string message = $"consul.service.{block.Domain} does not resolve. If the cluster has a leader, read the log of CoreDNS; "
            + "without the plugin reload it needs a restart";
        return sinceWrite < PropagationTime ? Written : new(false, "NotAnswering", message);
    }
}
