namespace K8sConsul.Gossip;

/// <summary>How many witnesses list this node, and how many its rival, as the member with their common identity.</summary>
internal readonly record struct IdentityVotes(int ForUs, int ForRival)
{
    /// <summary>A witness of an earlier release may list both under different names, and then abstains.</summary>
    public IdentityVotes Add(bool listsUs, bool listsRival) => (listsUs, listsRival) switch
    {
        (true, false) => this with { ForUs = ForUs + 1 },
        (false, true) => this with { ForRival = ForRival + 1 },
        _ => this,
    };

    /// <param name="isNewcomer">This node knew no other member when it found the rival. That decides if nobody voted.</param>
    /// <param name="own">With <paramref name="rival"/>, it breaks a tie in the same way on both nodes.</param>
    /// <param name="rival">The rival's address.</param>
    public bool IsLost(bool isNewcomer, MemberAddress own, MemberAddress rival)
    {
        if (ForUs != ForRival)
        {
            return ForUs < ForRival;
        }

        return ForUs == 0 ? isNewcomer : string.CompareOrdinal(own.ToString(), rival.ToString()) > 0;
    }
}
