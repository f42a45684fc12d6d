using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.Kv;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Transactions;

/// <summary>The body of <c>/v1/txn</c>: a list of objects, each exactly one operation.</summary>
internal static class TxnBody
{
    /// <summary>As in Consul from 1.11 on; 1.8.7 allows 64.</summary>
    public const int OperationsMax = 128;

    public static bool IsWrite(TxnOperation operation) => operation switch
    {
        TxnKvOperation => KvVerb.IsWrite(operation.Verb),
        TxnSettingsCheck => false,
        _ => operation.Verb is not CatalogVerb.Get,
    };

    /// <summary>Whether a body is valid, and has no operation that writes.</summary>
    public static bool OnlyReads(ReadOnlySpan<byte> body)
    {
        // This runs before the body is admitted to the memory budget. The largest list of reads is far smaller.
        if (DecodedSize.Of(body) > DecodedSize.FreeBytes)
        {
            return false;
        }

        try
        {
            return !Decode(body, datacenter: string.Empty, valueBytesMax: long.MaxValue).Exists(IsWrite);
        }
        catch (ApiRefusedException)
        {
            return false;
        }
    }

    /// <param name="datacenter">The datacenter for nodes that do not name one.</param>
    /// <exception cref="ApiRefusedException">
    /// 400: the body is not a list of operations; 413: the list is too long, or a value is too large.
    /// </exception>
    public static List<TxnOperation> Decode(ReadOnlySpan<byte> body, string datacenter, long valueBytesMax)
    {
        List<TxnOperation> operations;
        int given;
        try
        {
            GoJsonValue list = GoJsonParser.ParseRequest(body);
            if (list.Kind is not (GoJsonKind.Array or GoJsonKind.Null))
            {
                throw new GoJsonException($"json: cannot unmarshal {list.GoKind} into Go value of type api.TxnOps");
            }

            given = list.Items.Count;
            operations = [.. list.Items.Select(item => Operation(item, datacenter)).OfType<TxnOperation>()];
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest("Failed to parse body: " + error.Message);
        }

        // The check visits all keys of its prefix.
        int checks = operations.Count(static operation => operation is TxnSettingsCheck);
        if (checks > 1)
        {
            throw ApiRefusedException.BadRequest($"A transaction may have only one {TxnSettingsCheck.Name}");
        }

        // As in Consul, empty operations count toward the limit, although they do nothing. The check is free, so that it always fits.
        if (given - checks > OperationsMax)
        {
            throw new ApiRefusedException(413, string.Create(
                CultureInfo.InvariantCulture, $"Transaction contains too many operations ({given} > {OperationsMax})"));
        }

        foreach (TxnOperation operation in operations)
        {
            if (operation is TxnKvOperation { Entry: { } entry } && entry.Value.Length > valueBytesMax)
            {
                throw new ApiRefusedException(413, string.Create(
                    CultureInfo.InvariantCulture,
                    $"Value for key {GoText.Quote(entry.Key)} is too large ({entry.Value.Length} > {valueBytesMax} bytes)"));
            }
        }

        return operations;
    }

    /// <summary>Returns why an operation is refused before the state is read or anything is proposed, or null.</summary>
    /// <param name="isDelayed">Consul reports a lock delay before a malformed session. The log's guard reports the delay.</param>
    public static string? Refuse(TxnOperation operation, Predicate<string> isDelayed)
    {
        switch (operation)
        {
            case TxnKvOperation { Entry.Key.Length: 0, Verb: not KvVerb.DeleteTree }:
                return "Must provide key";
            case TxnKvOperation { Verb: KvVerb.Lock, Entry.Session: { Length: > 0 } session } kv
                when Uuid.Lookup(session) is { } wrong && !isDelayed(kv.Entry.Key):
                return "failed session lookup: index error: " + wrong;
            case TxnNodeOperation { Verb: CatalogVerb.Get } or TxnServiceOperation { Verb: CatalogVerb.Get }:
                return null;
            case TxnNodeOperation node:
                return CatalogRules.Node(node.Node, mayLackAddress: true);
            case TxnServiceOperation { Verb: CatalogVerb.Delete or CatalogVerb.DeleteCas } service:
                // A service that is being deleted does not need the fields that its kind requires.
                return CatalogRules.Service(service.Service with { Kind = string.Empty });
            case TxnServiceOperation service:
                return CatalogRules.Service(service.Service);
            case TxnCheckOperation { Verb: CatalogVerb.Set or CatalogVerb.Cas, Check.CheckId.Length: 0 }:
                return "failed inserting check: object missing primary index";
            default:
                return null;
        }
    }

    /// <summary>
    /// Returns null for an object that holds no operation, which Consul skips. If the object holds several, the first in the order KV,
    /// node, service, check is used.
    /// </summary>
    private static TxnOperation? Operation(GoJsonValue body, string datacenter)
    {
        if (body.Kind != GoJsonKind.Object)
        {
            throw new GoJsonException($"json: cannot unmarshal {body.GoKind} into Go value of type api.TxnOp");
        }

        TxnOperation? kv = null;
        TxnOperation? node = null;
        TxnOperation? service = null;
        TxnOperation? check = null;
        foreach ((string name, GoJsonValue value) in body.Members)
        {
            switch (name.ToLowerInvariant())
            {
                case "kv":
                    kv = value.IsNull ? null : Kv(value);
                    break;
                case "node":
                    node = value.IsNull ? null : Node(value, datacenter);
                    break;
                case "service":
                    service = value.IsNull ? null : Service(value);
                    break;
                case "check":
                    check = value.IsNull ? null : Check(value);
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return kv ?? node ?? service ?? check;
    }

    private static TxnOperation Kv(GoJsonValue body)
    {
        string verb = string.Empty;
        string ttl = string.Empty;
        ulong? count = null;
        var entry = new KvRecord { Key = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "TxnOp.KV", "api.KVTxnOp"))
        {
            switch (name.ToLowerInvariant())
            {
                case "verb":
                    verb = JsonDecode.Text(value, "KVTxnOp.KV.Verb", "api.KVOp");
                    break;
                case "key":
                    entry = entry with { Key = JsonDecode.Text(value, "KVTxnOp.KV.Key") };
                    break;
                case "value":
                    entry = entry with { Value = Base64(value) };
                    break;
                case "flags":
                    entry = entry with { Flags = JsonDecode.UInt(value, "KVTxnOp.KV.Flags") };
                    break;
                case "index":
                    entry = entry with { ModifyIndex = JsonDecode.UInt(value, "KVTxnOp.KV.Index") };
                    break;
                case "session":
                    entry = entry with { Session = JsonDecode.Text(value, "KVTxnOp.KV.Session") };
                    break;
                case "count":
                    count = JsonDecode.UInt(value, "KVTxnOp.KV.Count");
                    break;
                case "ttl":
                    ttl = JsonDecode.Text(value, "KVTxnOp.KV.TTL");
                    break;
                case "namespace":
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        if (count is not null && verb != TxnSettingsCheck.Name)
        {
            throw ApiRefusedException.BadRequest($"Only the verb {TxnSettingsCheck.Name} takes a Count, and not {GoText.Quote(verb)}");
        }

        if (ttl.Length > 0)
        {
            // The leader sets the deadline.
            return verb is KvVerb.Set or KvVerb.Cas
                ? new TxnKvOperation(verb, entry) { Expiry = new KvExpiry(KvDurations.Parse("TTL", ttl), Deadline: default) }
                : throw ApiRefusedException.BadRequest($"Only the verbs set and cas take a TTL, and not {GoText.Quote(verb)}");
        }

        return verb switch
        {
            "get-or-empty" => new TxnKvOperation(KvVerb.Get, entry) { OrEmpty = true },
            TxnSettingsCheck.Name => new TxnSettingsCheck(entry.Key, entry.ModifyIndex, count ?? 0),
            _ => new TxnKvOperation(verb, entry),
        };
    }

    private static TxnNodeOperation Node(GoJsonValue body, string datacenter)
    {
        string verb = string.Empty;
        var node = new NodeRecord { Node = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "TxnOp.Node", "api.NodeTxnOp"))
        {
            switch (name.ToLowerInvariant())
            {
                case "verb":
                    verb = JsonDecode.Text(value, "NodeTxnOp.Node.Verb", "api.NodeOp");
                    break;
                case "node":
                    node = ApiFields.ReadNodeRecord(value, new JsonPlace("NodeTxnOp.Node.Node", "Node.Node."));
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return new TxnNodeOperation(verb, node.Datacenter.Length == 0 ? node with { Datacenter = datacenter } : node);
    }

    private static TxnServiceOperation Service(GoJsonValue body)
    {
        string verb = string.Empty;
        string node = string.Empty;
        var service = new ServiceRecord { Node = string.Empty, Id = string.Empty, Service = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "TxnOp.Service", "api.ServiceTxnOp"))
        {
            switch (name.ToLowerInvariant())
            {
                case "verb":
                    verb = JsonDecode.Text(value, "ServiceTxnOp.Service.Verb", "api.ServiceOp");
                    break;
                case "node":
                    node = JsonDecode.Text(value, "ServiceTxnOp.Service.Node");
                    break;
                case "service":
                    service = ServiceRecord(value);
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return new TxnServiceOperation(verb, service with
        {
            Node = node,
            Id = service.Id.Length == 0 ? service.Service : service.Id,
            Weights = CatalogRules.Weights(service.Weights),
        });
    }

    private static ServiceRecord ServiceRecord(GoJsonValue body) => ApiFields.ReadServiceRecord(
        Without(body, "Namespace"),
        new JsonPlace("ServiceTxnOp.Service.Service", "Service.Service.", "api.AgentService")).WithDefaultPort();

    private static GoJsonValue Without(GoJsonValue body, params string[] names) => body.Kind == GoJsonKind.Object
        ? GoJsonValue.Of(body.Members.Where(member => !names.Contains(member.Key, StringComparer.OrdinalIgnoreCase)).ToList())
        : body;

    private static TxnCheckOperation Check(GoJsonValue body)
    {
        string verb = string.Empty;
        var check = new CheckRecord { Node = string.Empty, CheckId = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Members(body, "TxnOp.Check", "api.CheckTxnOp"))
        {
            switch (name.ToLowerInvariant())
            {
                case "verb":
                    verb = JsonDecode.Text(value, "CheckTxnOp.Check.Verb", "api.CheckOp");
                    break;
                case "check":
                    check = ApiFields.ReadCheckRecord(
                        Without(value, "Namespace"), new JsonPlace("CheckTxnOp.Check.Check", "Check.Check.", "api.HealthCheck"));
                    break;
                default:
                    throw JsonDecode.Unknown(name);
            }
        }

        return new TxnCheckOperation(verb, check.CheckId.Length == 0 ? check with { CheckId = check.Name } : check);
    }

    private static byte[] Base64(GoJsonValue value) =>
        GoBase64.TryDecode(Encoding.UTF8.GetBytes(JsonDecode.Text(value, "KVTxnOp.KV.Value", "[]uint8")), out string error)
        ?? throw new GoJsonException(error);
}
