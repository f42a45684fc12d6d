using System.Buffers;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Watches;

/// <summary>What a watch asks for again and again: one of the reads that <c>consul watch</c> names by a type and parameters.</summary>
public sealed class WatchQuery
{
    private readonly string _path;
    private readonly KeyValuePair<string, string>[] _query;
    private readonly bool _isKeyRead;
    private readonly ShapeWriter _shape;
    private string? _filter;

    private WatchQuery(string type, string path, ShapeWriter shape, bool isKeyRead = false, params KeyValuePair<string, string>[] query)
    {
        Type = type;
        _path = path;
        _shape = shape;
        _isKeyRead = isKeyRead;
        _query = query;
    }

    public string Type { get; }

    /// <summary>Whether any server may answer.</summary>
    public bool AllowStale { get; private init; }

    /// <summary>Null unless the type is <c>keyprefix</c> or <c>keychanges</c>.</summary>
    internal string? Prefix { get; private init; }

    /// <summary>Takes the type and what belongs to it. The datacenter and the token are the client's.</summary>
    /// <exception cref="WatchRefusedException">In the words of 1.8.7, such as <c>Must specify a single key to watch</c>.</exception>
    public static WatchQuery Create(WatchParameters parameters)
    {
        string type = parameters.TakeText("type");
        if (type.Length == 0)
        {
            throw new WatchRefusedException("Watch type must be specified");
        }

        if (type == "event")
        {
            return OfEvents(parameters);
        }

        if (type == "connect_roots")
        {
            return new WatchQuery(type, "/v1/agent/connect/ca/roots", AnswerShapes.CaRoots);
        }

        if (type == "connect_leaf")
        {
            return new WatchQuery(type, "/v1/agent/connect/ca/leaf/" + parameters.TakeNeeded("service"), AnswerShapes.Leaf);
        }

        if (type is not ("key" or "keyprefix" or "keychanges" or "services" or "nodes" or "service" or "checks"))
        {
            throw new WatchRefusedException($"Unsupported watch type: {type}");
        }

        bool allowStale = parameters.TakeBool("stale");
        WatchQuery query = type switch
        {
            "key" => new WatchQuery(type, "/v1/kv/" + parameters.TakeNeeded("key"), AnswerShapes.Key, isKeyRead: true) { AllowStale = allowStale },
            "keyprefix" => OfPrefix(type, parameters, AnswerShapes.Keys, allowStale),
            "keychanges" => OfPrefix(type, parameters, AnswerShapes.KeyChanges, allowStale),
            "services" => new WatchQuery(type, "/v1/catalog/services", AnswerShapes.Services) { AllowStale = allowStale },
            "nodes" => new WatchQuery(type, "/v1/catalog/nodes", AnswerShapes.Nodes) { AllowStale = allowStale },
            "service" => OfService(parameters, allowStale),
            _ => OfChecks(parameters, allowStale),
        };
        query._filter = query._isKeyRead ? null : parameters.TakeText("filter");
        return query;
    }

    /// <summary>An answer as Go's client shows it: its members in the order of the type, those that were left out with their defaults.</summary>
    public byte[] ToJson(GoJsonValue answer, bool pretty)
    {
        var text = new ArrayBufferWriter<byte>();
        _shape(new GoJsonWriter(text, pretty), answer);
        return text.WrittenSpan.ToArray();
    }

    /// <summary>What an answer tells beyond the last one: an agent lists its last events again and again.</summary>
    /// <param name="answer">The whole of it.</param>
    /// <param name="index">Of the last answer; 0 when there was none.</param>
    public GoJsonValue NewsIn(GoJsonValue answer, ulong index)
    {
        if (Type != "event")
        {
            return answer;
        }

        int known = answer.Items.Select(static fired => UserEvent.IndexOf(fired["ID"].Text)).ToList().LastIndexOf(index);
        return GoJsonValue.Of([.. answer.Items.Skip(known + 1)]);
    }

    /// <param name="index">To wait until the answer's index is greater; 0 does not wait.</param>
    internal ConsulRequest<GoJsonValue> Request(ulong index)
    {
        var request = new ConsulRequest<GoJsonValue>("GET", _path, Read);
        foreach ((string name, string value) in _query)
        {
            request.Query.Add(name, value);
        }

        return request.With("filter", _filter).With(new QueryOptions { AllowStale = AllowStale, WaitIndex = index });
    }

    private static WatchQuery OfPrefix(string type, WatchParameters parameters, ShapeWriter shape, bool allowStale)
    {
        string prefix = parameters.TakeNeeded("prefix");
        return new WatchQuery(type, "/v1/kv/" + prefix, shape, isKeyRead: true, KeyValuePair.Create("recurse", string.Empty))
        {
            AllowStale = allowStale,
            Prefix = prefix,
        };
    }

    private static WatchQuery OfEvents(WatchParameters parameters)
    {
        string name = parameters.TakeText("name");
        return new WatchQuery("event", "/v1/event/list", AnswerShapes.Events, isKeyRead: false, name.Length > 0 ? [KeyValuePair.Create("name", name)] : []);
    }

    private static WatchQuery OfService(WatchParameters parameters, bool allowStale)
    {
        string service = parameters.TakeNeeded("service");
        List<KeyValuePair<string, string>> query = [.. parameters.TakeTexts("tag").Select(static tag => KeyValuePair.Create("tag", tag))];
        if (parameters.TakeBool("passingonly"))
        {
            query.Add(KeyValuePair.Create("passing", "1"));
        }

        return new WatchQuery("service", "/v1/health/service/" + service, AnswerShapes.Instances, isKeyRead: false, [.. query]) { AllowStale = allowStale };
    }

    private static WatchQuery OfChecks(WatchParameters parameters, bool allowStale)
    {
        string service = parameters.TakeText("service");
        string state = parameters.TakeText("state");
        if (service.Length > 0 && state.Length > 0)
        {
            throw new WatchRefusedException("Cannot specify service and state");
        }

        string path = service.Length > 0 ? "/v1/health/checks/" + service : "/v1/health/state/" + (state.Length > 0 ? state : "any");
        return new WatchQuery("checks", path, AnswerShapes.Checks) { AllowStale = allowStale };
    }

    /// <summary>A missing key is null, and the body stands in the error of all reads but those of keys.</summary>
    private GoJsonValue Read(ConsulAnswer answer)
    {
        if (_isKeyRead && answer.StatusCode == 404)
        {
            return GoJsonValue.Null;
        }

        if (_isKeyRead && answer.StatusCode != 200)
        {
            throw ConsulException.UnexpectedBareCode(answer.StatusCode, answer.BodyText);
        }

        try
        {
            return GoJsonParser.Parse(answer.RequireOk().Body);
        }
        catch (GoJsonException failure)
        {
            throw new ConsulException(failure.Message, failure);
        }
    }
}
