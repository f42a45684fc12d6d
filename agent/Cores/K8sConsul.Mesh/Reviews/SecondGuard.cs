namespace K8sConsul.Mesh.Reviews;

/// <summary>A rule with guards of its own whose requests must also pass the guard of another rule, because they are rewritten.</summary>
/// <param name="Guards">Those of the rule, with what it gets from its listener.</param>
/// <param name="Deed">What follows the name of the other rule in a sentence.</param>
internal sealed record SecondGuard(SampledRule Rule, RuleGuards Guards, string Deed);
