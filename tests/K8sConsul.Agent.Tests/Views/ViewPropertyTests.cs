using System.Text;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Api.Filtering;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>
/// Random writes, restores, ACL changes, lagging servers, delayed messages, dropped views, disconnects and peers that do not share copies.
/// After every single update, each token's view must equal what the leader's own read returned to that token at one position of the log,
/// and that position must never go back.
/// </summary>
public sealed class ViewPropertyTests
{
    private static readonly ApiRequest Request = new() { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", string.Empty) };

    private static readonly string[] _tokens = ["t0", "t1", "t2", "t3"];

    private static readonly (Topic<HealthRecord> Topic, string Service, string Token)[] Reads =
    [
        .. _tokens.Select(static token => (Topics.ServiceHealth, "web", token)),
        .. _tokens.Select(static token => (Topics.ServiceHealth, "db", token)),
        .. _tokens.Select(static token => (Topics.ConnectHealth, "web", token)),
    ];

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Each_view_equals_the_servers_response_at_its_index(int seed)
    {
        using var world = new World(new Random(seed));
        for (int step = 0; step < 1000; step++)
        {
            world.Step();
            world.Check();
        }

        SeedCoverage.Require(world.Compared > 50, $"only {world.Compared} snapshots were compared");
        SeedCoverage.Require(world.Forks > 0 && world.Resumes > 0, $"{world.Forks} copies were forked, and {world.Resumes} resumed");
        Assert.Equal((0, 0, 0L), world.Clear());
    }

    private static string Describe(ulong index, bool isFiltered, IReadOnlyList<HealthRecord> instances)
    {
        // A service without instances has an index that other services move, and its view does not wake for those.
        if (instances.Count == 0 && !isFiltered)
        {
            return "no instances";
        }

        using ApiResponse response = InstanceFilter.Render(Request, instances);
        return $"{Math.Max(index, 1)} {isFiltered} {Encoding.UTF8.GetString(response.Body.Span)}";
    }

    private sealed class World : IDisposable
    {
        private readonly ManualTime _time = new();
        private readonly Random _random;
        private readonly TestReplica _leader;
        private readonly TestReplica[] _servers;
        private readonly int[] _applied = new int[3];
        private readonly ViewStore _views;
        private readonly List<Action<TestReplica>> _log = [];
        private readonly List<(StateSnapshot State, string?[] Responses)> _history = [];
        private readonly Queue<SubscribeResponse> _inFlight = new();
        private readonly (ViewSnapshot<HealthRecord>? Snapshot, string? Text, int Position)[] _seen =
            new (ViewSnapshot<HealthRecord>?, string?, int)[Reads.Length];
        private TestLink _link;
        private int _server;
        private bool _sharesCopies = true;

        public World(Random random)
        {
            _random = random;
            _leader = new TestReplica(_time);
            _servers = [new(_time), new(_time), new(_time)];
            _views = new ViewStore(new ViewOptions { IdleTimeout = TimeSpan.FromMinutes(1) }, _time);
            _link = new TestLink(_views, _servers[0]);
            Record();
            foreach (string token in _tokens)
            {
                Append(replica => replica.Apply(TestReplica.SetOwnRules(token, TestReplica.ReadAll)));
                Append(replica => replica.Apply(TestReplica.SetOwnToken(token)));
            }
        }

        public int Compared { get; private set; }

        public int Forks { get; private set; }

        public int Resumes { get; private set; }

        public void Step()
        {
            switch (_random.Next(100))
            {
                case < 35:
                    StateCommand command = RandomWrite();
                    Append(replica => replica.Apply(command));
                    break;
                case < 36:
                    StateSnapshot saved = _history[_random.Next(_history.Count)].State;
                    Append(replica => replica.Restore(saved));
                    break;
                case < 55:
                    int server = _random.Next(_servers.Length);
                    Replicate(server, _random.Next(_applied[server], _log.Count + 1));
                    break;
                case < 70:
                    _link.Poll().ForEach(_inFlight.Enqueue);
                    break;
                case < 88:
                    Deliver();
                    break;
                case < 91:
                    LetSomeViewsGoIdle();
                    break;
                case < 95:
                    Reconnect();
                    break;
                default:
                    Converge();
                    break;
            }
        }

        public void Check()
        {
            for (int read = 0; read < Reads.Length; read++)
            {
                ViewSnapshot<HealthRecord>? snapshot = Open(read)?.Current;
                if (snapshot is null)
                {
                    _seen[read] = (null, null, _seen[read].Position);
                }
                else if (snapshot != _seen[read].Snapshot)
                {
                    string text = Describe(snapshot.Index, snapshot.IsFilteredByAcls, snapshot.Records);
                    int position = _history.FindIndex(_seen[read].Position, entry => entry.Responses[read] == text);
                    Assert.True(position >= 0, $"no response from position {_seen[read].Position} on equals view {read}: {text}");
                    _seen[read] = (snapshot, text, position);
                    Compared++;
                }
            }
        }

        /// <returns>What the agent still holds.</returns>
        public (int Copies, int Records, long SizeBytes) Clear()
        {
            _views.Disconnect();
            _views.Clear();
            return _views.Held;
        }

        public void Dispose() => _link.Dispose();

        private View<HealthRecord>? Open(int read) => _views.Open(Reads[read].Topic, Reads[read].Service, Reads[read].Token);

        /// <summary>The next message drops them, while updates for their copies may be on the way.</summary>
        private void LetSomeViewsGoIdle()
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            for (int read = 0; read < Reads.Length; read++)
            {
                if (Pick(true, false) && Open(read) is { } view)
                {
                    _views.Read(view, out _);
                }
            }

            Deliver();
        }

        private StateCommand RandomWrite()
        {
            string node = Pick("a", "A", "a-1", "B", "é", "\uFF5E", "\U0001F600");
            string id = Pick("x", "X-1", "y");
            var registration = new RegisterCommand { Node = new NodeRecord { Node = node, Address = Pick("10.0.0.1", "10.0.0.2") } };
            var service = new ServiceRecord { Node = node, Id = id, Service = Pick("web", "Web", "db"), ConnectNative = Pick(true, false) };
            var proxy = new ProxyRecord { DestinationServiceName = "web" };
            var check = new CheckRecord
            {
                Node = node,
                CheckId = Pick("c1", "c2"),
                ServiceId = Pick(id, string.Empty),
                Status = Pick(CheckStatus.Passing, CheckStatus.Critical),

                // Large enough to split an update into several messages.
                Output = new string('o', _random.Next(12) == 0 ? SubscriptionLimits.ResponseBytes : 1),
            };
            string denied = Pick("node \"a\"", "node_prefix \"a\"", "service \"Web\"", "service \"db\"", "key \"k\"");

            // A node that comes and goes, and that some tokens may not see, splits copies and lets them merge again.
            string secretive = $$"""{{TestReplica.ReadAll}} node "n0" { policy = "deny" }""";
            return _random.Next(64) switch
            {
                < 12 => registration with { Service = service },
                < 15 => registration with { Service = service with { Kind = "connect-proxy", Proxy = proxy } },
                < 23 => registration with { Checks = [check] },
                < 31 => new DeregisterCommand(node, Pick(id, string.Empty), Pick(check.CheckId, string.Empty)),
                < 36 => TestReplica.SetOwnRules(Pick(_tokens), $$"""{{TestReplica.ReadAll}} {{denied}} { policy = "deny" }"""),
                < 37 => TestReplica.DeleteOwnToken(Pick(_tokens)),
                < 42 => TestReplica.SetOwnToken(Pick(_tokens)),
                < 50 => TestReplica.SetOwnRules(Pick(_tokens), Pick(TestReplica.ReadAll, secretive)),
                < 56 => TestReplica.Register(0, Pick("web", "db")),
                _ => new DeregisterCommand("n0", string.Empty, string.Empty),
            };
        }

        private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

        private void Append(Action<TestReplica> entry)
        {
            _log.Add(entry);
            entry(_leader);
            Record();
        }

        private void Record() => _history.Add((_leader.Store.Current, Array.ConvertAll(Reads, read =>
        {
            if (_leader.Authorities.Find(read.Token) is not { } authority)
            {
                return null;
            }

            var state = new StateView(_leader.Store.Current, authority);
            (ulong index, IReadOnlyList<HealthRecord> instances) = read.Topic == Topics.ConnectHealth
                ? state.ConnectHealth(read.Service, watches: null)
                : state.ServiceHealth(read.Service, watches: null);
            return Describe(index, state.IsFilteredByAcls, instances);
        })));

        private void Replicate(int server, int upTo)
        {
            while (_applied[server] < upTo)
            {
                _log[_applied[server]++](_servers[server]);
            }
        }

        private bool Deliver()
        {
            if (!_inFlight.TryDequeue(out SubscribeResponse? response))
            {
                return false;
            }

            // Readers take no lock, so they can see the views between any two updates.
            Update[] updates = [.. response.Updates];
            response.Updates.Clear();
            _views.Apply(response);
            response.Closed.Clear();
            foreach (Update update in updates)
            {
                Forks += update.Base == 0 ? 0 : 1;
                Resumes += update.Resume is null ? 0 : 1;
                response.Updates.Clear();
                response.Updates.Add(update);
                _views.Apply(response);
                Check();
            }

            return true;
        }

        private void Reconnect()
        {
            _link.Dispose();
            _inFlight.Clear();
            Assert.Equal((0, 0L), (_servers[_server].Hub.FeedCount, _servers[_server].Hub.Memory.UsedBytes));
            _server = _random.Next(_servers.Length);
            SubscribeRequest first = _views.Connect();
            _sharesCopies = _random.Next(4) > 0;
            first.SharesCopies = _sharesCopies;
            if (!_servers[_server].Hub.HasReached(first.MinAppliedIndex))
            {
                Replicate(_server, _log.Count);
            }

            _link = new TestLink(_views, _servers[_server], first);
        }

        /// <summary>Once all messages have arrived, the views show their server's present state, and equal ones are one object.</summary>
        private void Converge()
        {
            // The first round may drop views, which the second opens again. A heartbeat makes sure that the agent is connected.
            for (int round = 0; round < 3; round++)
            {
                _time.Advance(round == 0 ? SubscriptionLimits.HeartbeatInterval : TimeSpan.Zero);
                _link.Poll().ForEach(_inFlight.Enqueue);
                while (Deliver())
                {
                    Check();
                }
            }

            Assert.Equal(_history[_applied[_server]].Responses, _seen.Select(static seen => seen.Text));
            if (_sharesCopies)
            {
                IEnumerable<int> reads = Enumerable.Range(0, Reads.Length);
                Assert.All(
                    reads.GroupBy(read => (Reads[read].Topic, Reads[read].Service, _seen[read].Text), read => _seen[read].Snapshot),
                    static equal => Assert.Single(equal.Distinct()));
            }
        }
    }
}
