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
/// Random writes, restores, ACL changes, lagging servers, delayed messages and disconnects. After every step each view must equal what
/// the leader's own read returned at one position of the log, and that position must never go back.
/// </summary>
public sealed class ViewPropertyTests
{
    private static readonly ApiRequest Request = new() { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", string.Empty) };

    private static readonly (Topic<HealthRecord> Topic, string Service)[] Reads =
        [(Topics.ServiceHealth, "web"), (Topics.ServiceHealth, "db"), (Topics.ConnectHealth, "web")];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Each_view_equals_the_servers_response_at_its_index(int seed)
    {
        using var world = new World(new Random(seed));
        for (int step = 0; step < 1000; step++)
        {
            world.Step();
            world.Check();
        }

        Assert.True(world.Compared > 50, $"only {world.Compared} snapshots were compared");
    }

    private static string Describe(ulong index, bool isFiltered, IReadOnlyList<HealthRecord> instances)
    {
        using ApiResponse response = InstanceFilter.Render(Request, instances);
        return $"{Math.Max(index, 1)} {isFiltered} {Encoding.UTF8.GetString(response.Body.Span)}";
    }

    private sealed class World : IDisposable
    {
        private readonly Random _random;
        private readonly TestReplica _leader;
        private readonly TestReplica[] _servers;
        private readonly int[] _applied = new int[3];
        private readonly ViewStore _views;
        private readonly List<Action<TestReplica>> _log = [];
        private readonly List<(StateSnapshot State, string?[] Responses)> _history = [];
        private readonly Queue<SubscribeResponse> _inFlight = new();
        private readonly (ViewSnapshot<HealthRecord>? Snapshot, string? Text, int Position)[] _seen =
            new (ViewSnapshot<HealthRecord>?, string?, int)[3];
        private TestLink _link;
        private int _server;

        public World(Random random)
        {
            var time = new ManualTime();
            _random = random;
            _leader = new TestReplica(time);
            _servers = [new(time), new(time), new(time)];
            _views = new ViewStore(new ViewOptions(), time);
            _link = new TestLink(_views, _servers[0]);
            Record();
        }

        public int Compared { get; private set; }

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
                case < 90:
                    Deliver();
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
                ViewSnapshot<HealthRecord>? snapshot = _views.Open(Reads[read].Topic, Reads[read].Service, TestReplica.Token)?.Current;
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

        public void Dispose() => _link.Dispose();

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
            return _random.Next(40) switch
            {
                < 12 => registration with { Service = service },
                < 15 => registration with { Service = service with { Kind = "connect-proxy", Proxy = proxy } },
                < 23 => registration with { Checks = [check] },
                < 31 => new DeregisterCommand(node, Pick(id, string.Empty), Pick(check.CheckId, string.Empty)),
                < 35 => TestReplica.SetRules($$"""{{TestReplica.ReadAll}} {{denied}} { policy = "deny" }"""),
                < 36 => TestReplica.DeleteToken,
                _ => TestReplica.SetToken(),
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
            if (_leader.Authorities.Find(TestReplica.Token) is not { } authority)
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

            _views.Apply(response);
            return true;
        }

        private void Reconnect()
        {
            _link.Dispose();
            _inFlight.Clear();
            Assert.Equal(0, _servers[_server].Hub.FeedCount);
            _server = _random.Next(_servers.Length);
            SubscribeRequest first = _views.Connect();
            if (!_servers[_server].Hub.HasReached(first.MinAppliedIndex))
            {
                Replicate(_server, _log.Count);
            }

            _link = new TestLink(_views, _servers[_server], first);
        }

        /// <summary>Once all messages have arrived, the views show their server's present state.</summary>
        private void Converge()
        {
            _link.Poll().ForEach(_inFlight.Enqueue);
            while (Deliver())
            {
                Check();
            }

            _link.Sync();
            Check();
            Assert.Equal(_history[_applied[_server]].Responses.Select(Comparable), _seen.Select(seen => Comparable(seen.Text)));

            // A service without instances has an index that other services move, and its view does not wake for those.
            static string? Comparable(string? text) =>
                text?.EndsWith(" False []", StringComparison.Ordinal) == true ? "no instances" : text;
        }
    }
}
