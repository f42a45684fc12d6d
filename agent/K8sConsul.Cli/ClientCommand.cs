using System.Collections;
using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Cli;

/// <summary>A command that asks an agent.</summary>
internal abstract class ClientCommand : Command
{
    private const string AnonymousSecret = "anonymous";

    private bool _hasToken;

    /// <summary>Whether the last response would have said so. Only reads from the servers do, and only to a caller with a token.</summary>
    private bool _isFilteringReported;

    /// <summary>What the agent said about the command's writes. It is printed last, so that it follows the message of success.</summary>
    private readonly List<string> _warnings = [];

    /// <summary>The age of the oldest response from a server without a leader; null if there was none.</summary>
    private TimeSpan? _leaderlessAge;

    protected ClientCommand(Terminal terminal, ClientFlagSets flags)
        : base(terminal)
    {
        Http = new ClientFlags(Flags, flags);
    }

    /// <inheritdoc cref="ClientFlags.LacksStale"/>
    public bool LacksStale => Http.LacksStale;

    protected ClientFlags Http { get; }

    /// <summary>Whether a response said that ACLs removed some of its results.</summary>
    protected bool IsFiltered { get; private set; }

    /// <summary>Whether a result was empty, and ACLs may be the reason. The command must then not claim that nothing exists.</summary>
    protected bool MayBeHidden { get; private set; }

    /// <summary>Whether to mention ACLs after a list that is incomplete but not empty. Consul's commands do not.</summary>
    protected virtual bool ReportsPartialResults => false;

    /// <summary>False for a list that ACLs allow or deny as a whole.</summary>
    protected virtual bool CanBeFiltered => true;

    protected virtual string ConnectFailedText => "Error connecting to Consul agent";

    public override int Run(IReadOnlyList<string> arguments)
    {
        int code = base.Run(arguments);
        _warnings.ForEach(Warn);
        if (_leaderlessAge is { } age)
        {
            string howOld = age < ReadFreshness.StoredAge ? $"is {GoDuration.Format(age)} old" : "is of unknown age";
            Terminal.Error($"Warning: The server that responded has no leader, and its data {howOld}. Run \"consul status\" to see why.");
        }

        if (IsFiltered && (MayBeHidden || ReportsPartialResults || code != ExitCode.Success))
        {
            Terminal.Hint("ACLs hid results from this token. \"consul acl token read -self\" shows its policies.");
        }
        else if (MayBeHidden)
        {
            Terminal.Hint(_hasToken
                ? "ACLs may hide results from this token. \"consul acl token read -self\" shows its policies."
                : "ACLs may hide results from a request without a token. Give one with -token, -token-file or CONSUL_HTTP_TOKEN.");
        }

        return code;
    }

    /// <summary>A client for completion, which prints no errors and takes what it can from an unfinished command line.</summary>
    public ConsulClient? TryConnectQuietly(IReadOnlyList<string> arguments)
    {
        Flags.Parse(arguments);
        return ConsulClient.TryCreate(Http.ToOptions(Terminal), out _);
    }

    /// <summary>Null when the client could not be made; the user then knows why.</summary>
    protected ConsulClient? TryConnect()
    {
        ConsulClientOptions options = Http.ToOptions(Terminal);
        _hasToken = options.TokenFile.Length > 0 || options.Token is not ("" or AnonymousSecret);
        ConsulClient? client = ConsulClient.TryCreate(options, out string error);
        if (client is null)
        {
            Terminal.Error($"{ConnectFailedText}: {error}");
        }

        return client;
    }

    /// <summary>Sends, or says what went wrong after <paramref name="failed"/> and a colon.</summary>
    protected bool TrySend<T>(ConsulClient client, ConsulRequest<T> request, string failed, out T value)
    {
        try
        {
            value = Read(client, request);
            return true;
        }
        catch (ConsulException failure)
        {
            Terminal.Error($"{failed}: {failure.MessageWithBody}");
            value = default!;
            return false;
        }
    }

    /// <summary>Sends a request, and notes whether ACLs may have removed results from the response.</summary>
    /// <exception cref="ConsulException">The request failed.</exception>
    protected T Read<T>(ConsulClient client, ConsulRequest<T> request)
    {
        (T value, QueryMeta meta) = client.Send(request);
        NoteAge(meta);
        NoteWarnings(meta, request.HasMessage);
        IsFiltered |= meta.IsFilteredByAcls;
        _isFilteringReported = _hasToken && meta.LastIndex > 0;
        if (value is ICollection { Count: 0 } and not byte[])
        {
            NoteEmptyResult(client);
        }

        return value;
    }

    /// <summary>Sends a request like <see cref="Read"/>, but says nothing about ACLs.</summary>
    /// <exception cref="ConsulException">The request failed.</exception>
    protected T Receive<T>(ConsulClient client, ConsulRequest<T> request)
    {
        (T value, QueryMeta meta) = client.Send(request);
        NoteAge(meta);

        // A transaction can be refused before the leader has looked at its message.
        NoteWarnings(meta, request.HasMessage && value is not TxnResponse { Errors.Count: > 0 });
        return value;
    }

    /// <summary>Arranges a warning at the command's end if a stale read was answered by a server without a leader.</summary>
    protected void NoteAge(QueryMeta meta)
    {
        // A response without these headers has no age, while the data of a server without a leader always has one.
        bool isLeaderless = Http.Query.AllowStale && meta is { KnownLeader: false, LastContact.Ticks: > 0 };
        if (isLeaderless && (_leaderlessAge is null || meta.LastContact > _leaderlessAge))
        {
            _leaderlessAge = meta.LastContact;
        }
    }

    /// <summary>Sets <see cref="MayBeHidden"/>. <see cref="Read"/> does this for an empty list; call it for other empty results.</summary>
    protected void NoteEmptyResult(ConsulClient client)
    {
        bool isInDoubt = CanBeFiltered && !_isFilteringReported;
        MayBeHidden = MayBeHidden || IsFiltered || (isInDoubt && AclProbe.IsRestricted(client, Terminal.Clock));
    }

    /// <summary>What to say about an empty list.</summary>
    /// <param name="items">What was listed, in the plural.</param>
    /// <param name="none">The text for a list that is known to be empty.</param>
    protected string DescribeEmpty(string items, string none) => MayBeHidden ? $"No {items} are visible to this token." : none;

    protected bool HasTooMany(IReadOnlyList<string> arguments, int expected)
    {
        if (arguments.Count > expected)
        {
            Terminal.Error($"Too many arguments (expected {expected}, got {arguments.Count})");
        }

        return arguments.Count > expected;
    }

    /// <summary>A command that sends many requests prints each warning once.</summary>
    private void NoteWarnings(QueryMeta meta, bool hasSentMessage)
    {
        Array.ForEach(meta.Warnings.Split('\n', StringSplitOptions.RemoveEmptyEntries), Note);
        if (hasSentMessage && !meta.HasSeenMessage)
        {
            Note("The message is not kept, because the leader is older than release 2.4.");
        }

        void Note(string warning)
        {
            if (!_warnings.Contains(warning, StringComparer.Ordinal))
            {
                _warnings.Add(warning);
            }
        }
    }
}
