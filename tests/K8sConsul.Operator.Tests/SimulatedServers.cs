using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>
/// Servers, the StatefulSet's controller and the consensus among the servers, as far as the plan can see them. One call of <see cref="Tick"/> is a
/// second. All chance comes from the seed.
/// </summary>
internal sealed class SimulatedServers(int seed)
{
    private const int SecondsToStart = 3;
    private const int SecondsToVote = 10;

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<int, Pod> _pods = [];
    private readonly SortedDictionary<int, Member> _peers = [];
    private readonly SortedDictionary<int, long> _volumes = [];
    private int? _replicas;
    private long _volumeTemplate;
    private int _leader = -1;
    private bool _isBootstrapped;
    private int _minQuorum;
    private int _nextUid;

    public int Revision { get; set; }

    public long WantedVolumeSize { get; set; }

    /// <summary>Pods that the operator stopped and that are not back, without the one that a step is about.</summary>
    public int StoppedByOperator(string except = "") =>
        _pods.Count(pod => pod.Value.WasStopped && !pod.Value.IsReady && Name(pod.Key) != except) + _stoppedAndMissing.Count(number => Name(number) != except);

    private readonly HashSet<int> _stoppedAndMissing = [];

    public int Voters => _peers.Values.Count(peer => peer.IsVoter);

    public int HealthyVoters => _peers.Count(peer => peer.Value.IsVoter && IsUp(peer.Key));

    public bool HasQuorum => !_isBootstrapped || HealthyVoters >= ServerPlan.Majority(Voters);

    public int? Replicas => _replicas;

    public bool IsUpToDate => _pods.Values.All(pod => pod.Revision == Revision) && _pods.Count == _replicas;

    public Observed Look() => new()
    {
        IsBootstrapped = _isBootstrapped,
        Replicas = _replicas,
        KnownReplicas = _peers.Count == 0 ? 0 : _peers.Keys.Max() + 1,
        VolumeTemplateSize = _volumeTemplate,
        Pods = [.. _pods.Select(pair => new ServerPod { Number = pair.Key, Name = Name(pair.Key), Uid = pair.Value.Uid, IsReady = pair.Value.IsReady, IsOutdated = pair.Value.Revision != Revision, NotReadyFor = TimeSpan.FromSeconds(pair.Value.IsReady ? 0 : pair.Value.Age) })],
        Volumes = [.. _volumes.Select(pair => new Volume { Number = pair.Key, Claim = "data-" + Name(pair.Key), Size = pair.Value })],
        Consensus = _leader < 0
            ? null
            : new Consensus
            {
                FailureTolerance = Math.Max(0, HealthyVoters - ServerPlan.Majority(Voters)),
                MinQuorum = _minQuorum,
                Peers =
                [
                    .. _peers.Select(pair => new Peer
                    {
                        Id = $"id-{pair.Key}",
                        Name = Name(pair.Key),
                        IsLeader = pair.Key == _leader,
                        IsVoter = pair.Value.IsVoter,
                        IsHealthy = IsUp(pair.Key),
                        StableFor = TimeSpan.FromSeconds(pair.Value.Stable),
                    }),
                ],
            },
    };

    /// <summary>Carries a step out, or only its first half, as an operator does that is killed.</summary>
    public void Execute(Step step, bool isCutShort)
    {
        switch (step)
        {
            case CreateServers create:
                _replicas = create.Replicas;
                _volumeTemplate = WantedVolumeSize;
                break;
            case RestartBootstrap:
                _replicas = null;
                _pods.Clear();
                _stoppedAndMissing.Clear();
                break;
            case AddServer add:
                _replicas = add.Replicas;
                break;
            case RemoveServer remove:
                if (remove.PeerId is not null)
                {
                    _peers.Remove(NumberOf(remove.PeerId));
                }

                if (!isCutShort)
                {
                    _replicas = remove.Replicas;
                }

                break;
            case TransferLeadership transfer:
                _leader = NumberOf(transfer.ToId);
                break;
            case RestartServer restart:
                Stop(NumberOf(restart.Name), byOperator: true);
                break;
            case SetMinQuorum set:
                _minQuorum = set.Servers;
                break;
            case GrowVolume grow:
                _volumes[NumberOf(grow.Claim)] = grow.Size;
                break;
            case ReplaceStatefulSet:
                _replicas = null;
                break;
            case DeleteVolume delete:
                _volumes.Remove(NumberOf(delete.Claim));
                break;
        }
    }

    /// <summary>A node dies, where the others can do without it.</summary>
    public void Fail()
    {
        if (_pods.Count > 0 && HealthyVoters - 1 >= ServerPlan.Majority(Math.Max(1, Voters)) && StoppedByOperator() == 0)
        {
            Stop(_pods.Keys.ElementAt(_random.Next(_pods.Count)), byOperator: false);
        }
    }

    public void Tick()
    {
        for (int number = 0; number < _replicas; number++)
        {
            if (!_pods.ContainsKey(number))
            {
                _pods[number] = new Pod { Uid = $"uid-{_nextUid++}", Revision = Revision, WasStopped = _stoppedAndMissing.Remove(number) };
                _volumes.TryAdd(number, _volumeTemplate);
            }
        }

        foreach (int number in _pods.Keys.Where(number => number >= _replicas).ToList())
        {
            _pods.Remove(number);
        }

        foreach (Pod pod in _pods.Values)
        {
            pod.Age++;
            pod.IsReady = pod.Age >= SecondsToStart + _random.Next(3) || pod.IsReady;
        }

        if (!_isBootstrapped && _replicas is { } expected && _pods.Count == expected && _pods.Values.All(pod => pod.IsReady))
        {
            _isBootstrapped = true;
            foreach (int number in _pods.Keys)
            {
                _peers[number] = new Member { IsVoter = true };
            }
        }

        if (_leader >= 0 && !(IsUp(_leader) && _peers.ContainsKey(_leader)))
        {
            _leader = -1;
        }

        if (_isBootstrapped && _leader < 0 && HasQuorum)
        {
            _leader = _peers.Where(peer => peer.Value.IsVoter && IsUp(peer.Key)).Select(peer => peer.Key).First();
        }

        Reconcile();
    }

    /// <summary>What the leader does: whoever is alive takes part, and votes after a while.</summary>
    private void Reconcile()
    {
        foreach ((int number, Member peer) in _peers)
        {
            peer.Stable = IsUp(number) ? peer.Stable + 1 : 0;
            peer.IsVoter |= peer.Stable >= SecondsToVote && _leader >= 0;
        }

        if (_leader >= 0)
        {
            foreach ((int number, Pod pod) in _pods)
            {
                if (pod.IsReady && !_peers.ContainsKey(number))
                {
                    _peers[number] = new Member();
                }
            }
        }
    }

    private static string Name(int number) => $"consul-server-{number}";

    private static int NumberOf(string name) => int.Parse(name[(name.LastIndexOf('-') + 1)..]);

    private bool IsUp(int number) => _pods.TryGetValue(number, out Pod? pod) && pod.IsReady;

    private void Stop(int number, bool byOperator)
    {
        _pods.Remove(number);
        if (byOperator)
        {
            _stoppedAndMissing.Add(number);
        }
    }

    private sealed class Pod
    {
        public string Uid { get; init; } = "";

        public int Revision { get; init; }

        public bool WasStopped { get; init; }

        public int Age { get; set; }

        public bool IsReady { get; set; }
    }

    private sealed class Member
    {
        public bool IsVoter { get; set; }

        public int Stable { get; set; }
    }
}
