using K8sConsul.State.Joining;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;
using static K8sConsul.State.Tests.Joining.Joins;

namespace K8sConsul.State.Tests.Joining;

/// <summary>
/// Machines ask for a few names with random tokens, while members start, fail and leave, time passes and snapshots are restored. The model
/// knows machines, where the state has only hashes and checks, and says for each request whether it must be admitted.
/// </summary>
public sealed class EnrolmentModelTests
{
    private const int Steps = 1500;

    private static readonly string[] _names = ["web-1", "WEB-1", "web-2", "db"];

    private readonly TestStore _store = new();
    private readonly Dictionary<string, JoinTokenRecord> _tokens = [];
    private readonly List<JoinApplication> _sent = [];
    private readonly HashSet<string> _seen = [];
    private readonly Dictionary<string, Holder> _holders = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Whether each node of the catalog is alive.</summary>
    private readonly Dictionary<string, bool> _catalog = new(StringComparer.OrdinalIgnoreCase);
    private DateTimeOffset _now = Start;

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(210266480)]
    public void A_name_has_one_holder_and_a_token_admits_no_more_than_it_says(ulong seed)
    {
        var random = new SeededRandom(seed);
        for (int step = 0; step < Steps; step++)
        {
            TakeStep(random, step);
            Assert.Equal(
                _holders.Values.Select(static holder => holder.Accessor).Order(),
                _store.Now.AclTokens().Tokens.Select(static token => token.AccessorId).Order());
            Assert.Equal(
                _tokens.Values.Select(static token => (token.Id, token.Uses)).Order(),
                _store.Now.JoinTokens().Tokens.Select(static token => (token.Id, token.Uses)).Order());
            Assert.Equal(
                _holders.Values.Select(static holder => (holder.Accessor, holder.IsTransient, holder.HasRun)).Order(),
                _store.Now.Enrolments().Select(static one => (one.AccessorId, one.IsTransient, one.HasJoined)).Order());
        }

        var reader = new SnapshotReader();
        reader.Feed(Save(_store.Now));
        Assert.Equal(_store.Now.Enrolments(), reader.Finish().Enrolments());
        Assert.Superset(new HashSet<string> { "refused", "repeated", "renewed", "new", "replaced" }, _seen);
    }

    private void TakeStep(SeededRandom random, int step)
    {
        string name = random.PickFrom(_names);
        switch (random.Next(100))
        {
            case < 12:
                Create(random, $"t{step:D4}");
                break;
            case < 55 when _tokens.Count > 0:
                string token = random.PickFrom([.. _tokens.Keys.Order().TakeLast(4)]);
                string owner = random.Chance(15) ? _holders.GetValueOrDefault(name)?.Accessor ?? string.Empty : string.Empty;
                Ask(Application(token, name, $"machine {step}") with { OwnerAccessorId = owner });
                break;
            case < 68 when _sent.Count > 0:
                Ask(random.PickFrom([.. _sent.TakeLast(5)]));
                break;
            case < 88:
                SetMember(name, random.Pick<bool?>(true, true, false, null));
                break;
            case < 93:
                _store.Apply(new JoinDeleteCommand([], [name], 0));
                _holders.Remove(name);
                SetMember(name, isAlive: null);
                break;
            case < 98:
                _now += TimeSpan.FromMinutes(random.Next(40));
                break;
            default:
                _store.Restore(Save(_store.Now));
                _tokens.Clear();
                break;
        }
    }

    private void Create(SeededRandom random, string id)
    {
        JoinTokenRecord token = random.Next(4) switch
        {
            0 => Token(id, uses: 1 + random.Next(3)),
            1 => Token(id) with { Replace = random.PickFrom(_names) },
            _ => Token(id, uses: 0) with { Prefix = "web" },
        };
        _tokens[id] = token with { ExpirationTime = _now.AddHours(1) };
        Assert.Null(JoinTokenRules.FindError(token));
        _store.Add(_tokens[id]);
    }

    /// <param name="isAlive">Null for a member that leaves.</param>
    private void SetMember(string name, bool? isAlive)
    {
        if (isAlive is not { } alive)
        {
            _store.Deregister(name);
            _catalog.Remove(name);
            return;
        }

        _store.Check(name, CheckRecord.SerfHealthId, alive ? CheckStatus.Passing : CheckStatus.Critical);
        if (alive && !_catalog.GetValueOrDefault(name) && _holders.TryGetValue(name, out Holder? holder))
        {
            _holders[name] = holder with { HasRun = true };
        }

        _catalog[name] = alive;
    }

    private void Ask(JoinApplication application)
    {
        application = application with { Time = _now };
        _sent.Add(application);
        string expected = Expect(application);
        _seen.Add(expected);

        string? refused = _store.Join(application);

        Assert.True(expected == "refused" == refused is not null, $"{application} should be {expected}: {refused}");
        if (expected is "refused" or "repeated")
        {
            return;
        }

        JoinTokenRecord token = _tokens[application.JoinTokenId];
        _tokens[token.Id] = token with { Uses = token.Uses + 1 };
        Holder? former = _holders.GetValueOrDefault(application.Node);
        bool showsOwner = former?.Accessor == application.OwnerAccessorId;
        _holders[application.Node] = expected == "renewed"
            ? former! with { Request = application, IsTransient = former.IsTransient && token.IsReusable }
            : new Holder(application, $"accessor {_store.Index - 1}", token.IsReusable && !showsOwner, HasRun: false);
    }

    private string Expect(JoinApplication application)
    {
        if (!_tokens.TryGetValue(application.JoinTokenId, out JoinTokenRecord? token) || _now >= token.ExpirationTime)
        {
            return "refused";
        }

        Holder? holder = _holders.GetValueOrDefault(application.Node);
        bool isSameMachine = holder?.Request.AttemptHash == application.AttemptHash;
        if (isSameMachine)
        {
            return "repeated";
        }

        bool fits = application.Node.StartsWith(token.Prefix, StringComparison.Ordinal)
            && (token.Replace.Length == 0 || token.Replace.Equals(application.Node, StringComparison.OrdinalIgnoreCase));
        if (!fits || (token.UsesMax > 0 && token.Uses == token.UsesMax))
        {
            return "refused";
        }

        if (holder?.Accessor == application.OwnerAccessorId)
        {
            return holder.Request.Node == application.Node ? "renewed" : "replaced";
        }

        if (holder is null && !_catalog.ContainsKey(application.Node))
        {
            return "new";
        }

        bool isRecycled = holder is { IsTransient: true, HasRun: true }
            && holder.Request.JoinTokenId == token.Id
            && !_catalog.GetValueOrDefault(application.Node);
        return isRecycled || token.Replace.Length > 0 ? "replaced" : "refused";
    }

    private sealed record Holder(JoinApplication Request, string Accessor, bool IsTransient, bool HasRun);
}
