using K8sConsul.Gossip;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Finds agents that gossip refuses because a running member has their name or node ID. They cannot report that themselves. A clone states
/// its claim only once, so the agent that has seen a claim keeps asking the claimant whether it still runs. It is thread-safe.
/// </summary>
/// <param name="isSuspect">Whether the member of this name has missed a probe.</param>
/// <param name="readMembers">The live members that the agent at an address knows; null if it does not respond.</param>
internal sealed class DuplicateMembers(
    Func<MemberList> members,
    Func<string, bool> isSuspect,
    Func<MemberAddress, CancellationToken, Task<IEnumerable<Member>?>> readMembers)
{
    /// <summary>Each claimant sends its whole member list at every check.</summary>
    private const int ClaimsMax = 8;

    /// <summary>At the first check, the holder may be the claimant's own previous run, whose end gossip has not noticed yet.</summary>
    private const int ConfirmationsMin = 2;

    /// <summary>A claimant is forgotten when it has missed this many checks in a row.</summary>
    private const int MissesMax = 3;

    private readonly Lock _gate = new();

    // Guarded by _gate, by the claimant's address.
    private readonly Dictionary<MemberAddress, Claim> _claims = [];

    /// <summary>Notes the claims among the live members that a peer has listed.</summary>
    public void Take(IEnumerable<Member> listed)
    {
        MemberList known = members();
        foreach (Member claimant in listed.Where(member => !IsAdmitted(member, known)).Take(ClaimsMax))
        {
            if (HolderFor(claimant, known) is null)
            {
                continue;
            }

            lock (_gate)
            {
                if (_claims.Count < ClaimsMax && _claims.GetValueOrDefault(claimant.Address)?.Claimant.Name != claimant.Name)
                {
                    _claims[claimant.Address] = new Claim(claimant);
                }
            }
        }
    }

    /// <summary>Call it every few seconds, one call at a time.</summary>
    public Task CheckAsync(CancellationToken cancellationToken) =>
        Task.WhenAll(Claims().Select(claim => CheckAsync(claim, cancellationToken)));

    /// <returns>Null unless a claimant and the holder of its name or ID both keep running.</returns>
    public string? FindError()
    {
        MemberList known = members();
        string[] duplicates =
        [
            .. from claim in Claims()
               where claim.Confirmations >= ConfirmationsMin
               let holder = HolderFor(claim.Claimant, known)
               where holder is not null
               select Describe(claim.Claimant, holder),
        ];
        return duplicates.Length > 0 ? string.Join("; ", duplicates.Order(StringComparer.Ordinal)) : null;
    }

    /// <summary>A member that has left or failed may return as the copy of another.</summary>
    private static bool IsAdmitted(Member member, MemberList known) =>
        known.Find(member.Name) is { Status: MemberStatus.Alive } same && same.Address.IsSameEndPoint(member.Address);

    private static string Describe(Member claimant, Member holder) =>
        $"the agent {claimant.Name} at {claimant.Address} has the {(HaveSameId(claimant, holder) ? "node ID" : "name")} "
        + $"of {holder.Name} at {holder.Address}";

    /// <summary>An agent that has announced its restart is about to give way to its successor.</summary>
    private static Member? HolderFor(Member claimant, MemberList known) => known.All.FirstOrDefault(member =>
        member.Status == MemberStatus.Alive
        && (member.Name == claimant.Name || HaveSameId(claimant, member))
        && !member.Address.IsSameEndPoint(claimant.Address)
        && !RestartTags.IsStopping(member));

    /// <summary>
    /// An old address may have passed to another agent, or lead to the holder. The claimant lists nobody else with its address, name or ID,
    /// and does not even list itself once it has withdrawn.
    /// </summary>
    private static bool IsSentBy(Member claimant, IEnumerable<Member> listed) => listed
        .Where(member => member.Address.IsSameEndPoint(claimant.Address) || member.Name == claimant.Name || HaveSameId(claimant, member))
        .All(member => member.Address.IsSameEndPoint(claimant.Address) && member.Name == claimant.Name);

    private static bool HaveSameId(Member one, Member other) =>
        one.Tag(ConsulTags.Identity) is { Length: > 0 } id
        && string.Equals(id, other.Tag(ConsulTags.Identity), StringComparison.OrdinalIgnoreCase);

    private Claim[] Claims()
    {
        lock (_gate)
        {
            return [.. _claims.Values];
        }
    }

    private async Task CheckAsync(Claim claim, CancellationToken cancellationToken)
    {
        Claim? next = await FollowAsync(claim, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            if (next is null)
            {
                _claims.Remove(claim.Claimant.Address);
            }
            else
            {
                _claims[claim.Claimant.Address] = next;
            }
        }
    }

    /// <returns>Null if the claimant has been admitted, or is gone.</returns>
    private async Task<Claim?> FollowAsync(Claim claim, CancellationToken cancellationToken)
    {
        Member claimant = claim.Claimant;
        if (members().All.Any(member => member.Status == MemberStatus.Alive && member.Address.IsSameEndPoint(claimant.Address)))
        {
            return null;
        }

        if (await readMembers(claimant.Address, cancellationToken).ConfigureAwait(false) is not { } listed)
        {
            return claim.Misses + 1 < MissesMax ? new Claim(claimant, Confirmations: 0, claim.Misses + 1) : null;
        }

        if (!IsSentBy(claimant, listed))
        {
            return null;
        }

        bool isHeld = HolderFor(claimant, members()) is { } holder && !isSuspect(holder.Name);
        return new Claim(claimant, isHeld ? claim.Confirmations + 1 : 0);
    }

    /// <param name="Confirmations">The checks in a row at which the claimant and the holder were both running.</param>
    /// <param name="Misses">The checks in a row to which the claimant has not responded.</param>
    private sealed record Claim(Member Claimant, int Confirmations = 0, int Misses = 0);
}
