using K8sConsul.Gossip;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>One run: random troubles, a good spec while the nodes stay as they are, the return of all nodes, and a bad change.</summary>
internal sealed class Scenario : IAsyncDisposable
{
    private const int TroubledSteps = 150;
    private const int StepsPerTrouble = 10;
    private const int StepsPerMistake = 30;
    private const int StepsPerEviction = 25;

    /// <summary>Longer than any grace period of the operator.</summary>
    private const int StepsWithBadSpec = 110;

    /// <summary>About two hours, which is enough for all stages of TLS, ACLs and gossip, each with a wait for absent pods.</summary>
    private const int StepsToGoalMax = 1400;

    /// <summary>A goal must last for this long, so that one between two stages does not count.</summary>
    private const int StepsAtGoal = 5;

    private readonly SeededRandom _random;

    /// <summary>Only in some runs, so that the others keep their density of power failures.</summary>
    private readonly bool _losesKubelets;

    /// <summary>Only in some runs. The cluster must then work only when all nodes are well and the advice has been followed.</summary>
    private readonly bool _makesMistakes;

    private readonly SimulatedUser _user;

    private int _image = 1;

    /// <summary>The change that corrects the spec. Null: the spec is good.</summary>
    private string? _correction;

    public Scenario(ulong seed)
    {
        _random = new SeededRandom(seed);
        _losesKubelets = seed % 5 is 0 or 4;
        string spec = $"image: v1, servers: {{replicas: {Pick(1, 3, 3, 3, 5)}}}, acl: {{enabled: {Pick("true", "false", "false")}}}, "
            + $"tls: {{mode: {Pick("auto", "'off'")}}}, gossip: {{encryption: {Pick("true", "true", "false")}}}, "
            + $"agents: {{dataDirectoryHostPath: {Pick("/data", "null", "null")}, maxUnavailable: {(seed % 4 == 3 ? 2 : 1)}}}";
        World = new World(_random, nodes: 3 + _random.Next(4), hasLocalVolumes: Pick(true, false), spec);
        World.Jobs.IsBlocked = seed % 7 is 0 or 1;
        World.Api.HasOldRole = seed % 11 == 0;
        _makesMistakes = seed % 3 != 2;
        _user = new SimulatedUser(World);
    }

    public World World { get; }

    /// <exception cref="ViolationException">An invariant does not hold, or a goal is not reached.</exception>
    public async Task RunAsync()
    {
        for (int step = 0; step < TroubledSteps; step++)
        {
            if (_random.Next(StepsPerTrouble) == 0)
            {
                Pick<Action>(ChangeSpec, ChangeSpec, ChangeSpec, ChangeNode, ChangeNode, KillOperator)();
            }

            if (_makesMistakes && _random.Next(StepsPerMistake) == 0)
            {
                _user.MakeMistake();
            }

            MaybeEvict();
            await World.StepAsync();
        }

        await EndureBadSpecAsync();
        var goals = new Goals(World);
        if (!_makesMistakes)
        {
            await ReachAsync(goals.LackOnHealthyNodes, "a change does not reach the healthy nodes");
        }

        World.Nodes.Where(static node => node is { IsVirtual: false, IsHealthy: false }).ToList().ForEach(World.Heal);
        await ReachAsync(goals.LackOfRest, "the cluster does not catch up");

        // Among other troubles, a bad change rarely gets the minutes in which it could spread.
        if (!_makesMistakes)
        {
            BreakOrCorrect();
            await EndureBadSpecAsync();
            await ReachAsync(goals.LackOfRest, "the cluster does not recover from a bad change");
        }
    }

    public ValueTask DisposeAsync() => World.DisposeAsync();

    private async Task EndureBadSpecAsync()
    {
        for (int step = 0; _correction is not null && step < StepsWithBadSpec; step++)
        {
            MaybeEvict();
            await World.StepAsync();
        }

        Correct();
    }

    private async Task ReachAsync(Func<string?> lackOf, string violation)
    {
        int reachedFor = 0;
        for (int step = 0; reachedFor < StepsAtGoal; step++)
        {
            string? lack = lackOf();
            reachedFor = lack is null ? reachedFor + 1 : 0;
            World.Require(lack is null || step < StepsToGoalMax, $"{violation}: {lack}. The status says: {World.Cluster.Status?.Message}");
            _user.FollowAdvice();
            await World.StepAsync();
        }
    }

    private void MaybeEvict()
    {
        if (_random.Next(StepsPerEviction) == 0 && World.ServerPods.Any())
        {
            World.Evict(Pick([.. World.ServerPods]));
        }
    }

    private void ChangeSpec() => Pick<Action>(
        () => World.Change($"image: v{++_image}"),
        () => World.Change($"logLevel: {Pick("info", "debug", "warn")}"),
        () => World.Change($"servers: {{replicas: {Pick(1, 3, 3, 4, 5)}}}"),
        () => World.Change($"servers: {{storage: {{size: {World.Cluster.Spec.Servers.Storage.Size.ToInt64() / (1 << 30) + 1}Gi}}}}"),
        () => World.Change("acl: {enabled: true}"),
        () => World.Change($"tls: {{mode: {(World.Cluster.Spec.Tls.Mode == "off" ? "auto" : "'off'")}}}"),
        () => World.Change($"gossip: {{encryption: {(World.Cluster.Spec.Gossip.Encryption ? "false" : "true")}}}"),
        () => World.Annotate("rotate-gossip-key", "now"),
        () => World.Annotate("rotate-authority", "now"),
        BreakOrCorrect,
        BreakOrCorrect)();

    private void BreakOrCorrect()
    {
        if (_correction is not null)
        {
            Correct();
            return;
        }

        string pods = Pick("servers", "agents");
        string image = Pick(BadTemplates.MissingImage, BadTemplates.CrashingImage, BadTemplates.IdleImage, BadTemplates.ForbiddenImage);
        (string mistake, _correction) = Pick(
            ($"image: {image}", $"image: v{_image}"),
            ($"image: {BadTemplates.LeakingImage}", $"image: v{_image}"),
            ($"{pods}: {{config: {{{BadTemplates.UnknownSetting}: true}}}}", $"{pods}: {{config: null}}"),
            ($"{pods}: {{config: {{{BadTemplates.LateSetting}: always}}}}", $"{pods}: {{config: null}}"),
            ($"{pods}: {{config: {{{BadTemplates.LateSetting}: once}}}}", $"{pods}: {{config: null}}"),
            ($"{pods}: {{priorityClassName: {BadTemplates.UnknownPriority}}}", $"{pods}: {{priorityClassName: null}}"),
            ($"{pods}: {{resources: {{requests: {{cpu: '{BadTemplates.TooManyCpus}'}}}}}}", $"{pods}: {{resources: null}}"));
        World.Change(mistake);
    }

    private void Correct()
    {
        if (_correction is not null)
        {
            World.Change(_correction);
            _correction = null;
        }
    }

    private void ChangeNode()
    {
        SimulatedNode node = Pick([.. World.Nodes.Where(static node => !node.IsVirtual)]);
        int choice = _random.Next(10);
        if (choice == 0)
        {
            World.AddNode(isVirtual: Pick(true, false));
        }
        else if (choice == 1 && CanVanish(node))
        {
            World.Vanish(node);
        }
        else if (_losesKubelets && choice == 2)
        {
            // It may have lost its kubelet before.
            World.Stop(node);
        }
        else if (!node.IsHealthy)
        {
            World.Heal(node);
        }
        else if (_losesKubelets && choice > 5)
        {
            World.StopKubelet(node);
        }
        else if (choice < 5)
        {
            World.Fill(node);
        }
        else
        {
            World.Stop(node);
        }
    }

    /// <summary>Without the data of a majority, or before the operator has seen a leader, only the user can recover the quorum.</summary>
    private bool CanVanish(SimulatedNode node)
    {
        int intact = World.Volumes.Count(volume => World.Consul.IsVoter(volume.Data) && volume.Node != node && !World.IsLost(volume));
        return World.Nodes.Count(static other => !other.IsVirtual) > 2 && intact >= World.Consul.Majority
            && World.Cluster.Status?.Bootstrapped == true;
    }

    private void KillOperator() => World.Operator.KillAfter(writes: 1 + _random.Next(6));

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
