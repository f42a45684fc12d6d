using K8sConsul.State.Radix;

namespace K8sConsul.State.Acl;

/// <summary>Finds the tokens that have changed between two states, at the cost of the changes. It keeps no other part of a state.</summary>
public sealed class TokenFollower
{
    private RadixTree<TokenRecord> _known = RadixTree<TokenRecord>.CreateEmpty();

    /// <returns>In the order of their accessors. A replaced token is in both lists. At first, and after a restore, all are added.</returns>
    public (TokenRecord[] Removed, TokenRecord[] Added) MoveTo(StateSnapshot state)
    {
        ILookup<bool, TokenRecord> byPresence = RadixDifference.Between(_known, state.AclTokenTree, ReferenceEqualityComparer.Instance)
            .OrderBy(static token => token.AccessorId, StringComparer.Ordinal)
            .ToLookup(token => ReferenceEquals(state.AclToken(token.AccessorId).Token, token));
        _known = state.AclTokenTree;
        return ([.. byPresence[false]], [.. byPresence[true]]);
    }
}
