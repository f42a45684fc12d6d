using K8sConsul.Acl;
using K8sConsul.MessagePack;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The topics that servers publish. Catalog records are encoded as in the log and in snapshots.</summary>
public static class Topics
{
    /// <summary>The instances of a service, as in <c>/v1/health/service</c>.</summary>
    public static Topic<HealthRecord> ServiceHealth { get; } = new HealthTopic("service-health", isConnect: false);

    /// <summary>The mesh-capable instances for a service, as in <c>/v1/health/connect</c>.</summary>
    public static Topic<HealthRecord> ConnectHealth { get; } = new HealthTopic("connect-health", isConnect: true);

    /// <summary>The node with a name, if there is one.</summary>
    public static Topic<NodeRecord> Node { get; } = new NodeTopic();

    private static Topic[] All { get; } = [ServiceHealth, ConnectHealth, Node];

    internal static Topic? Find(string name) => Array.Find(All, topic => topic.Name == name);

    private sealed class HealthTopic(string name, bool isConnect) : Topic<HealthRecord>(name)
    {
        public override HealthRecord Decode(ReadOnlySpan<byte> value) =>
            StateCommand.Decode(value) is RegisterCommand { Service: { } service } registration
                ? new HealthRecord(registration.Node, service, registration.Checks)
                : throw new MsgPackFormatException("the entry is not a service instance");

        protected override (ulong Index, IReadOnlyList<HealthRecord> Records) Read(StateSnapshot state, string subject, WatchSet watches) =>
            isConnect ? state.ConnectHealth(subject, watches) : state.ServiceHealth(subject, watches);

        // The key of the state's index that the read scans, so that both have the same order.
        protected override string KeyOf(HealthRecord record)
        {
            ServiceRecord service = record.Service;
            string? subject = isConnect && service.Kind == "connect-proxy" ? service.Proxy?.DestinationServiceName : service.Service;
            return $"{subject}\0{service.Node}\0{service.Id}".ToLowerInvariant();
        }

        protected override bool IsUnchanged(HealthRecord before, HealthRecord after) =>
            ReferenceEquals(before.Service, after.Service)
            && ReferenceEquals(before.Node, after.Node)
            && before.Checks.SequenceEqual<CheckRecord>(after.Checks, ReferenceEqualityComparer.Instance);

        protected override bool IsVisible(HealthRecord record, Authorizer authorizer) =>
            authorizer.May(AclAccess.Read, AclResource.Node, record.Node.Node)
            && authorizer.May(AclAccess.Read, AclResource.Service, record.Service.Service);

        protected override byte[] Encode(HealthRecord record) =>
            new RegisterCommand { Node = record.Node, Service = record.Service, Checks = record.Checks }.Encode();
    }

    private sealed class NodeTopic() : Topic<NodeRecord>("node")
    {
        public override NodeRecord Decode(ReadOnlySpan<byte> value) =>
            (StateCommand.Decode(value) as RegisterCommand)?.Node ?? throw new MsgPackFormatException("the entry is not a node");

        protected override (ulong Index, IReadOnlyList<NodeRecord> Records) Read(StateSnapshot state, string subject, WatchSet watches) =>
            state.Node(subject, watches) is { } node ? (node.ModifyIndex, [node]) : (state.NodeList(watches).Index, []);

        protected override string KeyOf(NodeRecord record) => record.Node.ToLowerInvariant();

        protected override bool IsUnchanged(NodeRecord before, NodeRecord after) => ReferenceEquals(before, after);

        protected override bool IsVisible(NodeRecord record, Authorizer authorizer) =>
            authorizer.May(AclAccess.Read, AclResource.Node, record.Node);

        protected override byte[] Encode(NodeRecord record) => new RegisterCommand { Node = record }.Encode();
    }
}
