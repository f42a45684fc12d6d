using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.KvChanges;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.KvChanges;

/// <summary>
/// Watchers move between three real stores that lag, load snapshots and overflow their journals, while the log has transactions, tree
/// deletions, ended locks, restores and recoveries, and rights change. Each complete copy must equal <c>?recurse</c> at its index.
/// </summary>
/// <remarks>A seed fixes the log and the requests. Requests that wait wake on the thread pool, so they race with later writes.</remarks>
public sealed class KvChangeModelTests
{
    private const int Seeds = 60;

    /// <summary>Each is planted by changing a server's settings, or by giving it the cursor that a faulty one would have used.</summary>
    public enum Bug
    {
        None,

        /// <summary>As in etcd's issue 18089: changes are lost where the history was compacted.</summary>
        IgnoresTheFloor,

        /// <summary>As in etcd's issue 15220.</summary>
        ProgressOvertakesChanges,

        /// <summary>As in etcd's issue 15271: a watcher goes back in time at another server.</summary>
        ServesWhileBehind,

        IgnoresTheCluster,
        IgnoresTheRights,
        OmitsChangesToEarlierPages,
    }

    [Fact]
    [Searched]
    public async Task Each_complete_copy_equals_the_list_at_its_index()
    {
        int updated = 0;
        foreach (ulong seed in FreshSeed.RangeOr(1, count: Seeds))
        {
            var world = new World(seed, Bug.None);
            string? violation = await world.RunAsync();
            Assert.True(violation is null, $"seed {seed}: {violation}");
            updated += world.CopiesUpdated;
        }

        // A server that always responded with Full would pass the comparison.
        Assert.InRange(updated, 10 * Seeds, int.MaxValue);
    }

    [Theory]
    [InlineData(Bug.IgnoresTheFloor)]
    [InlineData(Bug.ProgressOvertakesChanges)]
    [InlineData(Bug.ServesWhileBehind)]
    [InlineData(Bug.IgnoresTheCluster)]
    [InlineData(Bug.IgnoresTheRights)]
    [InlineData(Bug.OmitsChangesToEarlierPages)]
    public async Task A_planted_bug_is_found(Bug bug)
    {
        string? violation = null;
        for (ulong seed = 1; seed <= Seeds && violation is null; seed++)
        {
            violation = await new World(seed, bug).RunAsync();
        }

        Assert.NotNull(violation);
    }

    private sealed class Watcher(string prefix, Authorizer rights)
    {
        public string Prefix => prefix;

        public Authorizer Rights { get; set; } = rights;

        public Dictionary<string, string> Copy { get; } = [];

        public ChangeReply? Last { get; set; }

        /// <summary>Of the last request.</summary>
        public UInt128 Scope { get; set; }

        /// <summary>Of the cluster that gave the last response.</summary>
        public uint Recoveries { get; set; }

        public (Task<ChangeReply> Reply, KvReplica Server, Authorizer Rights, ulong IndexMin)? Pending { get; set; }
    }

    private sealed class World
    {
        private const int Steps = 500;

        /// <summary>Every token may read this key below each prefix, so a write to it must end a wait.</summary>
        private const string Bell = "!";

        private static readonly string[] _prefixes = ["", "app/", "app/a", "app/secret/"];
        private static readonly string[] _folders = ["app/", "app/", "app/secret/", "apq/"];

        /// <summary>The last two have one order in UTF-8, and the other in UTF-16.</summary>
        private static readonly string[] _parts = ["a", "b", "/", "\uE000", "\U0001F600"];

        private static readonly Authorizer[] _rights =
        [
            Authorizer.Unlimited,
            Rights(allowsByDefault: false, ("app/", AclAccess.Read), ("app/secret/", AclAccess.Deny)),
            Rights(allowsByDefault: false, ("app/a", AclAccess.Write)),
            Rights(allowsByDefault: true, ("app/a", AclAccess.Write), ("app/b", AclAccess.Deny)),
            Rights(allowsByDefault: false, ("app/a", AclAccess.Write), ("app/b", AclAccess.Deny)),
        ];

        private readonly SeededRandom _random;
        private readonly Bug _bug;
        private readonly List<StateCommand> _log = [];
        private readonly Dictionary<ulong, StateSnapshot> _states = [];
        private readonly Watcher[] _watchers;
        private KvReplica _reference = null!;
        private KvReplica[] _servers = [];
        private uint _recoveries;
        private int _values;

        public World(ulong seed, Bug bug)
        {
            _random = new SeededRandom(seed);
            _bug = bug;
            _watchers = [.. _prefixes.Select(prefix => new Watcher(prefix, Pick(_rights)))];
            Start([]);
        }

        /// <summary>How often changes alone have led to a correct copy.</summary>
        public int CopiesUpdated { get; private set; }

        /// <returns>The first violation, or null.</returns>
        public async Task<string?> RunAsync()
        {
            for (int step = 0; step < Steps; step++)
            {
                string? violation = null;
                switch (_random.Next(100))
                {
                    case < 35:
                        Write();
                        break;
                    case < 50:
                        Pick(_servers).Apply(1 + _random.Next(12));
                        break;
                    case < 95:
                        violation = await StepAsync(Pick(_watchers));
                        break;
                    case < 97:
                        Pick(_watchers).Rights = Pick(_rights);
                        break;
                    case < 98:
                        Pick(_servers).Load(Read(Bytes(_reference.Store.Current)));
                        break;
                    case < 99:
                        Restore();
                        break;
                    default:
                        violation = await RecoverAsync();
                        break;
                }

                if (violation is not null)
                {
                    await FinishAllAsync();
                    return $"step {step}: {violation}";
                }
            }

            return await FinishAllAsync();
        }

        private static Authorizer Rights(bool allowsByDefault, params (string Prefix, AclAccess Access)[] rules) => Authorizer.Compile(
            rules.Select(static rule => new AclRule(AclResource.Key, IsPrefix: true, rule.Prefix, rule.Access))
                .Concat(_prefixes.Select(static prefix => AclRule.One(AclResource.Key, prefix + Bell, AclAccess.Read))),
            allowsByDefault,
            "accessor");

        private static byte[] Bytes(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

        private static StateSnapshot Read(byte[] snapshot)
        {
            var reader = new SnapshotReader();
            reader.Feed(snapshot);
            return reader.Finish();
        }

        private T Pick<T>(IReadOnlyList<T> choices) => choices[_random.Next(choices.Count)];

        private string Key() => Pick(_folders) + string.Concat(Enumerable.Range(0, _random.Next(3)).Select(_ => Pick(_parts)));

        private KvRecord Entry(string key) => new() { Key = key, Value = BitConverter.GetBytes(_values++) };

        private void Start(StateCommand[] log)
        {
            var cluster = new ClusterId(Origin: 1, _bug == Bug.IgnoresTheCluster ? 0 : _recoveries);
            _log.Clear();
            _states.Clear();
            _reference = new KvReplica(_log, cluster, KvJournalWriter.DefaultBytesMax);
            _states[0] = _reference.Store.Current;
            _servers = [Server(journalBytes: 400), Server(journalBytes: 2000), Server(KvJournalWriter.DefaultBytesMax)];
            Array.ForEach(log, Append);

            KvReplica Server(long journalBytes) => new(_log, cluster, journalBytes) { CatchesUp = _bug != Bug.ServesWhileBehind };
        }

        private void Append(StateCommand command)
        {
            _log.Add(StateCommand.Decode(command.Encode()));
            _reference.Apply();
            _states[_reference.Store.Current.AppliedIndex] = _reference.Store.Current;
        }

        private void Write()
        {
            const string Session = "00000000-0000-0000-0000-000000000001";
            switch (_random.Next(20))
            {
                case < 10:
                    Append(new KvCommand(KvVerb.Set, Entry(Key())));
                    break;
                case < 13:
                    Append(new KvCommand(KvVerb.Delete, Entry(Key())));
                    break;
                case < 14:
                    string key = Key();
                    Append(new KvCommand(KvVerb.DeleteTree, Entry(_random.Next(8) == 0 ? string.Empty : key)));
                    break;
                case < 17:
                    // It is refused if the last key exists.
                    string[] verbs = [KvVerb.Set, KvVerb.Set, KvVerb.Delete, KvVerb.Set, KvVerb.CheckNotExists];
                    Append(new TxnCommand([.. verbs.Select(verb => new TxnKvOperation(verb, Entry(Key())))]));
                    break;
                case < 19:
                    string behavior = Pick([SessionBehavior.Release, SessionBehavior.Delete]);
                    Append(new RegisterCommand { Node = new NodeRecord { Node = "n", Address = "10.0.0.1" } });
                    Append(new SessionCommand(Destroy: false, new SessionRecord { Id = Session, Node = "n", Behavior = behavior }));
                    Append(new KvCommand(KvVerb.Lock, Entry(Key()) with { Session = Session }));
                    break;
                default:
                    Append(new SessionCommand(Destroy: true, new SessionRecord { Id = Session, Node = "n" }));
                    Append(new TombstoneCommand(_reference.Store.Current.AppliedIndex));
                    break;
            }
        }

        /// <summary>Restores an earlier state, or that of another cluster whose indexes are ahead of this log.</summary>
        private void Restore()
        {
            StateSnapshot state = _states[Pick([.. _states.Keys.Order()])];
            if (_random.Next(3) == 0)
            {
                var other = new StateStore();
                other.Apply(_reference.Store.Current.AppliedIndex + 1000, new KvCommand(KvVerb.Set, Entry(Key())));
                other.Publish();
                state = other.Current;
            }

            Append(new RestoreCommand("restore", RestoreStep.Begin, []));
            Append(new RestoreCommand("restore", RestoreStep.Piece, Bytes(state)));
            Append(new RestoreCommand("restore", RestoreStep.Commit, []));
        }

        /// <summary>The survivors lack the end of the log, so later entries get indexes that the watchers have seen already.</summary>
        private async Task<string?> RecoverAsync()
        {
            string? violation = await FinishAllAsync();
            _recoveries++;
            Start([.. _log.SkipLast(1 + _random.Next(8))]);
            return violation;
        }

        private async Task<string?> StepAsync(Watcher watcher)
        {
            if (watcher.Pending is not null)
            {
                return await FinishAsync(watcher);
            }

            KvReplica server = Pick(_servers);
            bool waits = _random.Next(4) == 0;
            UInt128 scope = server.Scopes.Of(watcher.Rights, watcher.Prefix);
            string query = $"since={CursorFor(watcher, server, scope)}&limit={1 + _random.Next(12)}{(waits ? "&wait=1m" : string.Empty)}";
            ulong indexMin = watcher.Last is { } last && watcher.Recoveries == _recoveries ? last.Index : 0;
            watcher.Scope = scope;
            watcher.Pending = (server.ChangesAsync(watcher.Prefix, query, watcher.Rights), server, watcher.Rights, indexMin);
            return waits ? null : await ReceiveAsync(watcher);
        }

        private string? CursorFor(Watcher watcher, KvReplica server, UInt128 scope)
        {
            if (watcher.Last is null || KvCursor.Parse(watcher.Last.Cursor, watcher.Scope, watcher.Prefix) is not { } cursor)
            {
                return null;
            }

            StateSnapshot state = server.Store.Current;
            KvCursor used = _bug switch
            {
                Bug.IgnoresTheFloor => cursor with { Index = Math.Max(cursor.Index, state.KvJournalFloor) },
                Bug.ProgressOvertakesChanges when cursor.Index < state.AppliedIndex => cursor with { Index = cursor.Index + 1 },
                Bug.OmitsChangesToEarlierPages when cursor is { Position: not null } && cursor.Index >= state.KvJournalFloor =>
                    cursor with { Index = Math.Max(cursor.Index, state.AppliedIndex) },
                _ => cursor,
            };
            return used.Format(_bug == Bug.IgnoresTheRights && watcher.Recoveries == _recoveries ? scope : watcher.Scope, watcher.Prefix);
        }

        private async Task<string?> FinishAllAsync()
        {
            string? violation = null;
            foreach (Watcher watcher in _watchers.Where(static watcher => watcher.Pending is not null))
            {
                string? found = await FinishAsync(watcher);
                violation ??= found;
            }

            return violation;
        }

        private Task<string?> FinishAsync(Watcher watcher)
        {
            Append(new KvCommand(KvVerb.Set, Entry(watcher.Prefix + Bell)));
            watcher.Pending!.Value.Server.Apply();
            return ReceiveAsync(watcher);
        }

        private async Task<string?> ReceiveAsync(Watcher watcher)
        {
            (Task<ChangeReply> replying, _, Authorizer rights, ulong indexMin) = watcher.Pending!.Value;
            ChangeReply reply = await replying;
            bool wasComplete = watcher.Last is { More: false };
            watcher.Pending = null;
            watcher.Last = reply;
            watcher.Recoveries = _recoveries;
            if (reply.Full)
            {
                watcher.Copy.Clear();
            }

            Array.ForEach(reply.Deleted, key => watcher.Copy.Remove(key));
            Array.ForEach(reply.Entries, entry => watcher.Copy[ChangeReply.KeyOf(entry)] = entry.GetRawText());
            if (reply.Index < indexMin)
            {
                return $"the index went back from {indexMin} to {reply.Index}";
            }

            if (reply.Keys.Concat(reply.Deleted).Any(key => !rights.May(AclAccess.Read, AclResource.Key, key)))
            {
                return $"a hidden key is named in {reply.Summary}";
            }

            if (reply.More)
            {
                return null;
            }

            string[] expected = [.. Recurse(_states[reply.Index], watcher.Prefix, rights).Order(StringComparer.Ordinal)];
            if (!expected.SequenceEqual(watcher.Copy.Values.Order(StringComparer.Ordinal)))
            {
                return $"after '{reply.Summary}', the copy of '{watcher.Prefix}' differs from the list at index {reply.Index}";
            }

            CopiesUpdated += wasComplete && !reply.Full && reply.Summary.Length > 0 ? 1 : 0;
            return null;
        }

        private static IEnumerable<string> Recurse(StateSnapshot state, string prefix, Authorizer rights)
        {
            List<KvRecord> entries = [.. new StateView(state, rights).KvList(prefix, watches: null).Entries];
            using ApiResponse response = ApiResponse.Json(
                TestServer.Request("GET", "/v1/kv/"), json => RecordJson.WriteList(json, entries, RecordJson.WriteKv));
            return JsonSerializer.Deserialize<JsonElement[]>(response.Body.Span)!.Select(static entry => entry.GetRawText());
        }
    }
}
