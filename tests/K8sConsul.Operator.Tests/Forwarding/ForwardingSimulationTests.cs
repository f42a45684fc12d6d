using K8sConsul.Gossip;
using K8sConsul.Operator.Forwarding;

namespace K8sConsul.Operator.Tests.Forwarding;

/// <summary>The plan against one to three simulated pods. Nodes reboot, CoreDNS crashes, Consul stops, and the operator restarts.</summary>
public sealed class ForwardingSimulationTests
{
    private static readonly TimeSpan _faultTime = TimeSpan.FromHours(1);

    /// <summary>The longest fault, a back-off, and the wait for a pod that does not recover.</summary>
    private static readonly TimeSpan _settlingTime = TimeSpan.FromMinutes(30);

    [Theory]
    [InlineData(15, 0)]
    [CiTierData(150, 10)]
    [Searched]
    public void A_good_block_stays_once_it_is_served_and_every_wrong_rollback_ends(int seeds, int rollbacksMin)
    {
        int rollbacks = 0;
        foreach (ulong seed in FreshSeed.RangeOr(0, count: seeds))
        {
            var world = new World(seed, isBlockBad: false);
            world.Run(_faultTime, hasFaults: true, () => world.Check(world.HasBlock || !world.WasServed, "a served block was removed"));
            world.Run(_settlingTime, hasFaults: false, () => world.Check(world.HasBlock || !world.WasServed, "a served block was removed"));
            world.RunUntil(TimeSpan.FromHours(2), () => world.AllPodsForward && world.State is { IsTrue: true });
            rollbacks += world.Rollbacks;
        }

        Assert.True(rollbacks >= rollbacksMin, $"only {rollbacks} wrong rollbacks were tested");
    }

    [Theory]
    [InlineData(5, 0)]
    [CiTierData(50, 10)]
    [Searched]
    public void A_bad_block_is_taken_back_and_its_retries_leave_the_cluster_DNS_up(int seeds, int retriesMin)
    {
        int calmRetries = 0;
        foreach (ulong seed in FreshSeed.RangeOr(0, count: seeds))
        {
            var world = new World(seed, isBlockBad: true);
            world.Run(_faultTime, hasFaults: true, world.CheckBadBlock);
            world.Run(_settlingTime, hasFaults: false, world.CheckBadBlock);
            int retries = world.Retries;
            world.Run(TimeSpan.FromHours(5), hasFaults: false, () =>
            {
                world.CheckBadBlock();
                world.Check(world.AllPodsAreReady, "a pod is down although nothing has disturbed it");
                world.Check(world.State is { IsWarning: true }, "the broken forwarding is not reported");
            });
            world.Check(world.Retries - retries <= 4, "the retries do not slow down");
            calmRetries += world.Retries - retries;
        }

        Assert.True(calmRetries >= retriesMin, $"only {calmRetries} retries were tested");
    }

    private sealed class World
    {
        private static readonly TimeSpan _tick = TimeSpan.FromSeconds(10);
        private static readonly DateTime _start = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);
        private static readonly ForwardingRequest _request = new(new("uid-1", "consul", "10.96.0.53"), "own", "cluster.local", true);

        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly SimulatedCoreDns[] _pods;

        // All that the operator knows is in the ConfigMap and in two annotations.
        private ClusterDns _dns = ForwardingPlanTests.Dns(".:53 {\n reload\n}\n");
        private string? _history;
        private string? _evidence;

        private DateTime _now = _start;
        private DateTime _writtenAt;
        private DateTime _consulReturns;
        private DateTime _operatorReturns;

        /// <summary>Whole reconciles in a row. After an interrupted one, the operator needs one to catch up.</summary>
        private int _reconciles;

        public World(ulong seed, bool isBlockBad)
        {
            _seed = seed;
            _random = new SeededRandom(seed);
            int replicas = 1 + _random.Next(3);
            _pods = [.. Enumerable.Range(0, replicas).Select(_ => new SimulatedCoreDns(_random, isBlockBad, _start.AddDays(-1)))];
        }

        public ForwardingState? State { get; private set; }

        public bool WasServed { get; private set; }

        public int Rollbacks { get; private set; }

        public int Retries { get; private set; }

        public bool HasBlock => _dns.Files[ClusterDns.MainFile].Contains("uid-1", StringComparison.Ordinal);

        public bool AllPodsAreReady => _pods.All(static pod => pod.IsReady);

        public bool AllPodsForward => _pods.All(static pod => pod.Forwards);

        public void Run(TimeSpan duration, bool hasFaults, Action check)
        {
            for (DateTime end = _now + duration; _now < end;)
            {
                Step(hasFaults);
                check();
            }
        }

        public void RunUntil(TimeSpan limit, Func<bool> isDone)
        {
            for (DateTime end = _now + limit; !isDone();)
            {
                Check(_now < end, "the forwarding has not returned");
                Step(hasFaults: false);
            }
        }

        public void Check(bool condition, string failure)
        {
            if (!condition)
            {
                Assert.Fail($"seed {_seed}, after {_now - _start}: {failure}. {_history}; {_evidence}; {State}");
            }
        }

        public void CheckBadBlock()
        {
            if (HasBlock && _reconciles >= 2)
            {
                bool hasFailed = _pods.Any(static pod => pod.HasFailedOnBlock);
                Check(!hasFailed || _pods.Any(static pod => pod.IsReady), "the block keeps the cluster DNS down");

                // An operator that stops before it records a write takes its return for the time of the write.
                DateTime known = _writtenAt > _operatorReturns ? _writtenAt : _operatorReturns;
                bool isOld = _now - known > TimeSpan.FromMinutes(3) + _tick;
                Check(!hasFailed || !isOld, "a pod keeps failing on the block");
                Check(Retries == 0 || !isOld, "a retry was not withdrawn");
            }
        }

        private void Step(bool hasFaults)
        {
            _now += _tick;
            if (hasFaults)
            {
                InjectFault();
            }

            foreach (SimulatedCoreDns pod in _pods)
            {
                pod.Advance(_now, HasBlock);
            }

            if (_now >= _operatorReturns)
            {
                Reconcile(isInterrupted: hasFaults && _random.Next(20) == 0);
            }
            else
            {
                _reconciles = 0;
            }
        }

        /// <summary>Faults are most frequent in the first minutes, while the block is not proven.</summary>
        private void InjectFault()
        {
            SimulatedCoreDns pod = _pods[_random.Next(_pods.Length)];
            TimeSpan duration = _random.Next(TimeSpan.FromMinutes(_random.Next(2) == 0 ? 1 : 12));
            switch (_random.Next(_now - _start < TimeSpan.FromMinutes(3) ? 25 : 300))
            {
                case 0:
                    pod.Reboot(_now, duration);
                    break;
                case 1:
                    pod.Crash(_now, exitCode: 1, duration);
                    break;
                case 2:
                    pod.Crash(_now, _random.Next(2) == 0 ? 2 : 137, duration);
                    break;
                case 3:
                    _consulReturns = _now + duration;
                    break;
                case 4:
                    _operatorReturns = _now + duration;
                    break;
                case 5:
                    pod.Replace(_now);
                    break;
            }
        }

        /// <param name="isInterrupted">The operator stops between its two writes.</param>
        private void Reconcile(bool isInterrupted)
        {
            SimulatedCoreDns[] ready = [.. _pods.Where(static pod => pod.IsReady)];
            bool isConsulUp = _now >= _consulReturns;
            var observed = new DnsObservation(_dns, [.. _pods.Select(static pod => pod.Pod)], _now)
            {
                Resolves = isConsulUp && ready.Length > 0 && ready[_random.Next(ready.Length)].Forwards,
                IsConsulUp = isConsulUp,
                History = ForwardingHistory.Parse(_history),
                Evidence = BlockEvidence.Parse(_evidence),
            };
            var plan = ForwardingPlan.Of(_request, observed);
            if (plan.AddsBlock || !isInterrupted)
            {
                Write(plan.Desired, hasReadyPod: ready.Length > 0);
            }

            if (!plan.AddsBlock || !isInterrupted)
            {
                _history = plan.History?.ToString();
                _evidence = plan.Evidence.ToString();
            }

            State = plan.State;
            WasServed |= plan.State.IsTrue;
            _reconciles = isInterrupted ? 0 : _reconciles + 1;
            if (isInterrupted)
            {
                _operatorReturns = _now + _tick;
            }
        }

        private void Write(ClusterDns desired, bool hasReadyPod)
        {
            bool hadBlock = HasBlock;
            _dns = desired;
            if (hadBlock && !HasBlock)
            {
                Rollbacks++;
            }
            else if (HasBlock && !hadBlock)
            {
                _writtenAt = _now;
                Retries += Rollbacks > 0 ? 1 : 0;
                Check(Rollbacks == 0 || hasReadyPod, "a retry began while no pod was running");
            }
        }
    }
}
