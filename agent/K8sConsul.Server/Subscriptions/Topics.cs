using System.Net;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.MessagePack;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The topics of the catalog. Their records are encoded as in the log and in snapshots.</summary>
public static class Topics
{
    /// <summary>The instances of a service, as in <c>/v1/health/service</c>.</summary>
    public static Topic<HealthRecord> ServiceHealth { get; } = new HealthTopic("service-health", isConnect: false);

    /// <summary>The mesh-capable instances for a service, as in <c>/v1/health/connect</c>.</summary>
    public static Topic<HealthRecord> ConnectHealth { get; } = new HealthTopic("connect-health", isConnect: true);

    /// <summary>The node with a name, if there is one.</summary>
    public static Topic<NodeRecord> Node { get; } = new NodeTopic();

    /// <summary>The virtual IP of a service, if it has one.</summary>
    public static Topic<VirtualIpRecord> VirtualIp { get; } = new VirtualIpTopic();

    public static IReadOnlyList<Topic> All { get; } = [ServiceHealth, ConnectHealth, Node, VirtualIp];

    private sealed class HealthTopic(string name, bool isConnect) : Topic<HealthRecord>(name)
    {
        public override HealthRecord Decode(ReadOnlySpan<byte> value) =>
            StateCommand.Decode(value) is RegisterCommand { Service: { } service } registration
                ? new HealthRecord(registration.Node, service, registration.Checks)
                : throw new MsgPackFormatException("the entry is not a service instance");

        protected override (ulong Index, IReadOnlyList<HealthRecord> Records) Read(StateSnapshot state, string subject, WatchSet watches) =>
            isConnect ? state.ConnectHealth(subject, watches) : state.ServiceHealth(subject, watches);

        // The key of the state's index that the read scans, so that both have the same order. Terminating gateways come last.
        protected override string KeyOf(HealthRecord record)
        {
            ServiceRecord service = record.Service;
            string? subject = (isConnect ? service.MeshName : service.Service)?.ToLowerInvariant();
            return (subject ?? "\U0010FFFF" + service.Service) + $"\0{service.Node}\0{service.Id}".ToLowerInvariant();
        }

        protected override bool IsUnchanged(HealthRecord before, HealthRecord after) =>
            ReferenceEquals(before.Service, after.Service)
            && ReferenceEquals(before.Node, after.Node)
            && before.Checks.SequenceEqual<CheckRecord>(after.Checks, ReferenceEqualityComparer.Instance);

        protected override bool IsVisible(HealthRecord record, Authorizer authorizer) =>
            authorizer.May(AclAccess.Read, AclResource.Node, record.Node.Node)
            && authorizer.May(AclAccess.Read, AclResource.Service, record.Service.Service);

        protected override byte[] Encode(HealthRecord record) =>
            new RegisterCommand { Node = record.Node, Service = record.Service, Checks = record.Checks }.EncodeWithoutVersion();
    }

    /// <summary>Encoded as the four bytes of the address, then the name.</summary>
    private sealed class VirtualIpTopic() : Topic<VirtualIpRecord>("virtual-ip")
    {
        private const int AddressBytes = 4;

        public override VirtualIpRecord Decode(ReadOnlySpan<byte> value) => value.Length >= AddressBytes
            ? new VirtualIpRecord(Encoding.UTF8.GetString(value[AddressBytes..]), new IPAddress(value[..AddressBytes]))
            : throw new MsgPackFormatException("the entry is not a virtual IP");

        protected override (ulong Index, IReadOnlyList<VirtualIpRecord> Records) Read(StateSnapshot state, string subject, WatchSet watches)
        {
            (ulong index, VirtualIpRecord? found) = state.VirtualIp(subject, watches);
            return (index, found is null ? [] : [found]);
        }

        protected override string KeyOf(VirtualIpRecord record) => record.Service.ToLowerInvariant();

        protected override bool IsUnchanged(VirtualIpRecord before, VirtualIpRecord after) => before == after;

        protected override bool IsVisible(VirtualIpRecord record, Authorizer authorizer) =>
            authorizer.May(AclAccess.Read, AclResource.Service, record.Service);

        protected override byte[] Encode(VirtualIpRecord record) =>
            [.. record.Address.GetAddressBytes(), .. Encoding.UTF8.GetBytes(record.Service)];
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

        protected override byte[] Encode(NodeRecord record) => new RegisterCommand { Node = record }.EncodeWithoutVersion();
    }
}
