using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The source and destination that identify an intention.</summary>
internal sealed record IntentionKey(string Source, string Peer, string Destination)
{
    private const string PeerPrefix = "peer:";

    public static IntentionKey Of(Intention intention) => new(intention.SourceName, intention.SourcePeer, intention.DestinationName);

    /// <summary>From <c>?source</c> and <c>?destination</c>.</summary>
    public static IntentionKey Of(ApiRequest request)
    {
        string source = Required(request, "source");
        string destination = ServiceName(Required(request, "destination"));
        if (!source.StartsWith(PeerPrefix, StringComparison.Ordinal))
        {
            return new IntentionKey(ServiceName(source), string.Empty, destination);
        }

        return source[PeerPrefix.Length..].Split('/', 2) is [{ Length: > 0 } peer, var service]
            ? new IntentionKey(ServiceName(service), peer, destination)
            : throw ApiRefusedException.Failed($"source {GoText.Quote(source)} is invalid: expected peer:<peer>/<service>");
    }

    /// <summary>Parses <c>[[partition/]namespace/]name</c>.</summary>
    public static string ServiceName(string text) => text.Split('/') switch
    {
        [var name] => name,
        ["default", var name] => name,
        ["default", "default", var name] => name,
        _ => throw ApiRefusedException.Failed($"name {GoText.Quote(text)} is invalid: the only namespace and partition is \"default\""),
    };

    public static string Required(ApiRequest request, string parameter) => request.Query[parameter] is { Length: > 0 } value
        ? value
        : throw ApiRefusedException.Failed($"required query parameter '{parameter}' not set");

    public bool Names(IntentionSource source) =>
        source is { Namespace: "", Partition: "", SamenessGroup: "" } && source.Name == Source && source.Peer == Peer;

    public Intention? FindIn(ServiceIntentionsEntry? entry) =>
        entry?.Sources.FirstOrDefault(Names) is { } source ? Intention.Of(entry, source) : null;
}
