namespace K8sConsul.Mesh.Reviews;

/// <summary>The guards that the rules of one order get from their listener, or from the entry of their intention.</summary>
/// <param name="Default">As in <see cref="GatewayListener.Default"/>.</param>
/// <param name="Override">As in <see cref="GatewayListener.Override"/>.</param>
internal sealed record SharedGuards(ListenerPolicy Default, ListenerPolicy Override)
{
    private readonly RuleGuards _always = RuleGuards.Of(Override);

    public static SharedGuards None { get; } = new(new(), new());

    /// <inheritdoc cref="RuleGuards.ItemCount"/>
    public int ItemCount { get; } = RuleGuards.Of(Default).ItemCount + RuleGuards.Of(Override).ItemCount;

    /// <inheritdoc cref="RuleGuards.Lack"/>
    public GuardSet Lack(RuleGuards taker, RuleGuards guard)
    {
        GuardSet lacking = taker.Under(Default).Lack(guard);
        return lacking == GuardSet.None ? lacking : lacking & _always.Lack(guard);
    }

    /// <summary>The same without regard to exceptions, for guards that already have the defaults.</summary>
    public GuardSet LackAtAll(RuleGuards taker, RuleGuards guard) => (taker with { ExemptFrom = [] }).Lack(guard) & _always.Lack(guard);
}
