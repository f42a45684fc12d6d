using System.Net;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>Serf queries: sending ours, answering those of other members, and relaying responses.</summary>
public sealed partial class GossipNode
{
    private const string InternalPrefix = "_serf_";

    /// <summary>A relayed answer is sent to members that understand relaying: memberlist protocol 5.</summary>
    private const byte RelayProtocol = 5;

    private const long NanosecondsPerTick = 100;

    private readonly QueryBuffer _recentQueries;

    // Asked by us and not yet over. Go keys them by time alone, which is why a time is never used twice.
    private readonly Dictionary<ulong, RunningQuery> _running = [];
    private ulong _queryTimeMin;

    /// <summary>Asks everybody, ourselves included.</summary>
    /// <returns>Null, or why it cannot be asked.</returns>
    private string? StartQuery(QueryRequest request, Action<QueryResponseMessage> answered, Action finished, Action<RunningQuery> started)
    {
        TimeSpan timeout = QueryTimeout();
        var query = new QueryMessage
        {
            LTime = _queryClock.Time,
            Id = (uint)_context.Random.Next(int.MaxValue),
            Addr = _self.Advertise.Ip.GetAddressBytes(),
            Port = _self.Advertise.Port,
            SourceNode = _self.Name,
            RelayFactor = request.RelayFactor,
            TimeoutNanoseconds = timeout.Ticks * NanosecondsPerTick,
            Name = request.Name,
            Payload = request.Payload.IsEmpty ? null : request.Payload.ToArray(),
        };
        byte[] message = query.Encode();
        if (message.Length > _options.QueryBytesMax)
        {
            return $"query exceeds limit of {_options.QueryBytesMax} bytes";
        }

        var running = new RunningQuery { Id = query.Id, Answered = answered };
        running.Timer = _context.After(timeout, () => FinishQuery(query.LTime, running));
        running.Finished = finished;
        _running[query.LTime] = running;
        started(running);

        // Hearing our own question is what moves the clock on.
        ApplyQuery(query);
        _queries.Queue(name: null, message);
        return null;
    }

    private void FinishQuery(ulong lTime, RunningQuery running)
    {
        running.Timer?.Cancel();
        if (_running.GetValueOrDefault(lTime) == running)
        {
            _running.Remove(lTime);
            running.Finished?.Invoke();
        }
    }

    private TimeSpan QueryTimeout() =>
        _options.GossipInterval * _options.QueryTimeoutMult * Math.Ceiling(Math.Log10(_memberlist.AliveCount + 1));

    /// <summary>Takes in a question, whoever asked it.</summary>
    /// <returns>True if it should be passed on.</returns>
    private bool ApplyQuery(QueryMessage query)
    {
        _queryClock.Witness(query.LTime);
        if (query.LTime < _queryTimeMin)
        {
            return false;
        }

        if (IsTooOld(_queryClock.Time, query.LTime, _recentQueries.SlotCount))
        {
            _context.Warn($"serf: received old query {query.Name} from time {query.LTime} (current: {_queryClock.Time})");
            return false;
        }

        if (!_recentQueries.TryRecord(query.LTime, query.Id))
        {
            return false;
        }

        bool passOn = !query.Flags.HasFlag(QueryFlags.NoBroadcast);
        foreach (byte[] filter in query.Filters ?? [])
        {
            if (!QueryFilter.Matches(filter, _self.Name, _tags))
            {
                return passOn;
            }
        }

        SnapshotQueryTime(query.LTime);
        if (query.Flags.HasFlag(QueryFlags.Ack))
        {
            SendResponse(query, new QueryResponseMessage(query.LTime, query.Id, _self.Name, QueryFlags.Ack, Payload: null));
        }

        // Consul has no queries of its own. Any other query is only acknowledged and passed on.
        if (query.Name.StartsWith(InternalPrefix, StringComparison.Ordinal))
        {
            AnswerInternal(query);
        }

        return passOn;
    }

    /// <summary>Sends our answer, with copies by way of relays if the asker wants them.</summary>
    /// <returns>Null, or why the answer cannot be sent.</returns>
    private string? Respond(QueryMessage query, byte[] payload)
    {
        var response = new QueryResponseMessage(query.LTime, query.Id, _self.Name, QueryFlags.None, payload);
        int size = response.Encode().Length;
        if (size > _options.QueryResponseBytesMax)
        {
            return $"response exceeds limit of {_options.QueryResponseBytesMax} bytes";
        }

        SendResponse(query, response);
        return null;
    }

    private void SendResponse(QueryMessage query, QueryResponseMessage response)
    {
        if (query.Addr.Length == 0)
        {
            _context.Error($"serf: query {query.Name} has no address to answer to");
            return;
        }

        byte[] message = response.Encode();
        SendSerf(new MemberAddress(new IPAddress(query.Addr), query.Port), message);
        if (query.RelayFactor == 0 || _members.Count < query.RelayFactor + 1)
        {
            return;
        }

        byte[] relayed = new RelayMessage(query.Addr, query.Port, query.SourceNode, message).Encode();
        if (relayed.Length > _options.QueryResponseBytesMax)
        {
            _context.Error($"serf: relayed response exceeds limit of {_options.QueryResponseBytesMax} bytes");
            return;
        }

        foreach (Member relay in RandomRelays(query.RelayFactor))
        {
            SendSerf(relay.Address, relayed);
        }
    }

    private List<Member> RandomRelays(int count)
    {
        var relays = new List<Member>();
        foreach (SerfMember member in _members.Values)
        {
            if (member.Status == MemberStatus.Alive && member.Member.ProtocolMax >= RelayProtocol && member.Member.Name != _self.Name)
            {
                relays.Add(member.Member);
            }
        }

        relays.Sort((a, b) => string.CompareOrdinal(a.Name, b.Name));
        _context.Random.Shuffle(relays);
        return relays.Count <= count ? relays : relays[..count];
    }

    private void Relay(RelayMessage relay)
    {
        if (relay.DestIp.Length == 0 || relay.Message.Length == 0)
        {
            throw new GossipFormatException("relay without address or message");
        }

        var to = new MemberAddress(new IPAddress(relay.DestIp), relay.DestPort);
        _context.Debug($"serf: Relaying response to addr: {to}");
        SendSerf(to, relay.Message);
    }

    private void ApplyQueryResponse(QueryResponseMessage response)
    {
        if (!_running.TryGetValue(response.LTime, out RunningQuery? query))
        {
            _context.Warn($"serf: reply for non-running query (LTime: {response.LTime}, ID: {response.Id}) From: {response.From}");
            return;
        }

        if (query.Id != response.Id)
        {
            _context.Warn($"serf: query reply ID mismatch (Local: {query.Id}, Response: {response.Id})");
            return;
        }

        // Relays make duplicates likely, so only the first response of each member counts. Our queries request no acknowledgements.
        if (!response.Flags.HasFlag(QueryFlags.Ack) && query.Responses.Add(response.From))
        {
            query.Answered(response);
        }
    }

    /// <summary>What we send to ourselves does not take the way through the network, where our own address may not lead back.</summary>
    private void SendSerf(MemberAddress to, byte[] message)
    {
        if (to == _self.Advertise)
        {
            _context.After(TimeSpan.Zero, () => HandleSerfMessage(message));
        }
        else
        {
            _memberlist.SendUserMessage(to, message);
        }
    }

    private sealed class RunningQuery
    {
        public required uint Id { get; init; }

        public required Action<QueryResponseMessage> Answered { get; init; }

        public HashSet<string> Responses { get; } = new(StringComparer.Ordinal);

        public Action? Finished { get; set; }

        public TimerEntry? Timer { get; set; }
    }
}
