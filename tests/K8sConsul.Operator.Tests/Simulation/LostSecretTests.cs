using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Planning;
using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>
/// Every combination of a lost Secret, a change in progress and a canary. <see cref="Invariants"/> are checked at every step, and the
/// status's advice alone must lead to a cluster that is as its spec says, with its data.
/// </summary>
public sealed class LostSecretTests
{
    private const string AllCertificates = "consul-ca-key consul-ca-cert consul-server-cert consul-client-cert";
    private const string Unencrypted = Secured + ", gossip: {encryption: false}";

    private static readonly string[] _losses =
        ["consul-acl", "consul-gossip", "consul-ca-key", "consul-server-cert", "consul-client-cert", AllCertificates];

    private static readonly string[] _canaries = ["none", "proving", "failed"];

    /// <summary>The cluster's first spec, the change, and the line of the history at which the Secrets are deleted.</summary>
    private static readonly Dictionary<string, (string Spec, Action<World> Begin, string Moment)> _stages = new()
    {
        ["at rest"] = (Secured, static _ => { }, "status: Ready"),
        ["ACLs at servers"] = ("tls: {mode: auto}", static world => world.Change("acl: {enabled: true}"), "from Off to Servers"),
        ["ACLs at agents"] = ("tls: {mode: auto}", static world => world.Change("acl: {enabled: true}"), "from Agents to On"),
        ["TLS begins"] = ("acl: {enabled: true}", static world => world.Change("tls: {mode: auto}"), "to VerifyOutgoing"),
        ["TLS ends"] = (Secured, static world => world.Change("tls: {mode: 'off'}"), "to Certificates"),
        ["encryption begins"] = (Unencrypted, static world => world.Change("gossip: {encryption: true}"), "from Off to Accept"),
        ["encryption is sent"] = (Unencrypted, static world => world.Change("gossip: {encryption: true}"), "from Accept to Send"),
        ["encryption ends"] = (Secured, static world => world.Change("gossip: {encryption: false}"), "from Send to Accept"),
        ["key is used"] = (Secured, static world => world.Annotate("rotate-gossip-key", "now"), "key changes: Use"),
        ["key is stored"] = (Secured, static world => world.Annotate("rotate-gossip-key", "now"), "key changes: Store"),
        ["CA is trusted"] = (Secured, static world => world.Annotate("rotate-authority", "now"), "all trust the new authority"),
        ["CA signs"] = (Secured, static world => world.Annotate("rotate-authority", "now"), "the new authority signs"),
        ["CA is retired"] = (Secured, static world => world.Annotate("rotate-authority", "now"), "is no longer trusted"),
    };

    public static TheoryData<string, string, string> Combinations =>
        [.. from loss in _losses from stage in _stages.Keys from canary in _canaries select (loss, stage, canary)];

    [Theory]
    [InlineData(AllCertificates, "CA signs", "none")]
    [InlineData("consul-gossip", "key is used", "proving")]
    public Task The_advice_repairs_the_loss(string secrets, string stage, string canary) => RunStoryAsync(secrets, stage, canary);

    [Theory]
    [FullTier(Part.Faults)]
    [MemberData(nameof(Combinations))]
    public Task The_advice_repairs_every_combination(string secrets, string stage, string canary) => RunStoryAsync(secrets, stage, canary);

    [Fact]
    public async Task No_restore_of_the_gossip_key_is_promised_while_a_member_cannot_list_its_keys()
    {
        await using World world = await StartAsync(Unencrypted);
        world.HadMistake = true;
        world.Change("gossip: {encryption: true}");
        await world.RunUntilAsync(() => world.Consul.Processes.Any(static process => process.Gossip == GossipStage.Accept));

        world.Api.Remove(KubeResources.Secrets, "consul-gossip");
        await RunAsync(world, minutes: 1);

        AssertDegraded(world, "SecretLost", "Restore it from a copy");
    }

    private static async Task RunStoryAsync(string secrets, string stage, string canary)
    {
        (string spec, Action<World> begin, string moment) = _stages[stage];
        await using World world = await StartAsync(spec);
        SimulatedConsul data = world.Consul;
        world.HadMistake = true;
        begin(world);
        await world.RunUntilAsync(() => world.History.Contains(moment, StringComparison.Ordinal));

        if (canary != "none")
        {
            world.Change($"servers: {{config: {{{BadTemplates.LateSetting}: {(canary == "failed" ? "always" : "never")}}}}}");
            await world.RunUntilAsync(
                () => world.ServerPods.Any(pod => canary == "failed" ? pod.LastEnd is not null : pod.LateFailure is not null));
        }

        Array.ForEach(secrets.Split(' '), name => world.Api.Remove(KubeResources.Secrets, name));
        await RunAsync(world, minutes: 3);
        Assert.True(world.ServerPods.Count(static pod => pod.LateFailure == "always") <= 1, world.History);

        world.Change("servers: {config: null}");
        await SettleAsync(world);
        Assert.Same(data, world.Consul);
    }
}
