using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Contracts.Watches;

/// <summary>The types of the answers that a watch shows, member by member as in HashiCorp's Go client of 1.8.7: handlers are written for its JSON.</summary>
internal static class AnswerShapes
{
    private static readonly ShapeWriter _texts = Shapes.List(Shapes.Text);

    private static readonly ShapeWriter _textMap = Shapes.Map(Shapes.Text);

    private static readonly ShapeWriter _key = Shapes.Struct(
        new("Key", Shapes.Text), new("CreateIndex", Shapes.Number), new("ModifyIndex", Shapes.Number), new("LockIndex", Shapes.Number),
        new("Flags", Shapes.Number), new("Value", Shapes.Bytes), new("Session", Shapes.Text), new("Namespace", Shapes.Text, Omission.WhenEmpty));

    private static readonly ShapeWriter _locality = Shapes.Struct(new("Region", Shapes.Text), new("Zone", Shapes.Text));

    private static readonly ShapeWriter _ports =
        Shapes.List(Shapes.Struct(new("Name", Shapes.Text), new("Port", Shapes.Number), new("Default", Shapes.Bool)));

    private static readonly ShapeWriter _node = Shapes.Struct(
        new("ID", Shapes.Text), new("Node", Shapes.Text), new("Address", Shapes.Text), new("Datacenter", Shapes.Text), new("TaggedAddresses", _textMap),
        new("Meta", _textMap), new("CreateIndex", Shapes.Number), new("ModifyIndex", Shapes.Number),
        new("Locality", _locality, Omission.WhenNull));

    private static readonly ShapeWriter _definition = Shapes.Struct(
        new("Interval", Shapes.Duration), new("Timeout", Shapes.Duration), new("DeregisterCriticalServiceAfter", Shapes.Duration), new("HTTP", Shapes.Text),
        new("Header", Shapes.Map(_texts)), new("Method", Shapes.Text), new("Body", Shapes.Text), new("TLSSkipVerify", Shapes.Bool), new("TCP", Shapes.Text));

    private static readonly ShapeWriter _check = Shapes.Struct(
        new("Node", Shapes.Text), new("CheckID", Shapes.Text), new("Name", Shapes.Text), new("Status", Shapes.Text), new("Notes", Shapes.Text),
        new("Output", Shapes.Text), new("ServiceID", Shapes.Text), new("ServiceName", Shapes.Text), new("ServiceTags", _texts), new("Type", Shapes.Text),
        new("Namespace", Shapes.Text, Omission.WhenEmpty), new("Definition", _definition), new("CreateIndex", Shapes.Number), new("ModifyIndex", Shapes.Number));

    private static readonly ShapeWriter _address = Shapes.Struct(new("Address", Shapes.Text), new("Port", Shapes.Number));

    private static readonly ShapeWriter _weights = Shapes.Struct(new("Passing", Shapes.Number), new("Warning", Shapes.Number));

    private static readonly ShapeWriter _meshGateway = Shapes.Struct(new ShapeMember("Mode", Shapes.Text, Omission.WhenEmpty));

    private static readonly ShapeWriter _upstream = Shapes.Struct(
        new("DestinationType", Shapes.Text, Omission.WhenEmpty), new("DestinationNamespace", Shapes.Text, Omission.WhenEmpty),
        new("DestinationPeer", Shapes.Text, Omission.WhenEmpty), new("DestinationName", Shapes.Text),
        new("Datacenter", Shapes.Text, Omission.WhenEmpty), new("LocalBindAddress", Shapes.Text, Omission.WhenEmpty),
        new("LocalBindPort", Shapes.Number, Omission.WhenEmpty), new("Config", Shapes.Any, Omission.WhenEmpty), new("MeshGateway", _meshGateway));

    private static readonly ShapeWriter _exposedPath = Shapes.Struct(
        new("ListenerPort", Shapes.Number, Omission.WhenEmpty), new("Path", Shapes.Text, Omission.WhenEmpty),
        new("LocalPathPort", Shapes.Number, Omission.WhenEmpty), new("Protocol", Shapes.Text, Omission.WhenEmpty), new("ParsedFromCheck", Shapes.Bool));

    private static readonly ShapeWriter _expose = Shapes.Struct(
        new("Checks", Shapes.Bool, Omission.WhenEmpty), new("Paths", Shapes.List(_exposedPath), Omission.WhenEmpty));

    private static readonly ShapeWriter _proxy = Shapes.Struct(
        new("DestinationServiceName", Shapes.Text, Omission.WhenEmpty), new("DestinationServiceID", Shapes.Text, Omission.WhenEmpty),
        new("LocalServiceAddress", Shapes.Text, Omission.WhenEmpty), new("LocalServicePort", Shapes.Number, Omission.WhenEmpty),
        new("Config", Shapes.Any, Omission.WhenEmpty), new("Upstreams", Shapes.List(_upstream), Omission.WhenEmpty), new("MeshGateway", _meshGateway),
        new("Expose", _expose));

    private static readonly ShapeWriter _connect = Shapes.Struct(new ShapeMember("Native", Shapes.Bool, Omission.WhenEmpty));

    private static readonly ShapeWriter _service = Shapes.Struct(
        new("Kind", Shapes.Text, Omission.WhenEmpty), new("ID", Shapes.Text), new("Service", Shapes.Text), new("Tags", _texts), new("Meta", _textMap),
        new("Port", Shapes.Number), new("Address", Shapes.Text), new("TaggedAddresses", Shapes.Map(_address), Omission.WhenEmpty), new("Weights", _weights),
        new("EnableTagOverride", Shapes.Bool), new("CreateIndex", Shapes.Number, Omission.WhenEmpty), new("ModifyIndex", Shapes.Number, Omission.WhenEmpty),
        new("ContentHash", Shapes.Text, Omission.WhenEmpty), new("Proxy", _proxy, Omission.WhenNull), new("Connect", _connect, Omission.WhenNull),
        new("Ports", _ports, Omission.WhenEmpty), new("SocketPath", Shapes.Text, Omission.WhenEmpty),
        new("Locality", _locality, Omission.WhenNull),
        new("Namespace", Shapes.Text, Omission.WhenEmpty));

    public static ShapeWriter Keys { get; } = Shapes.List(_key);

    /// <summary>Our own type, which HashiCorp's client does not have.</summary>
    public static ShapeWriter KeyChanges { get; } = Shapes.Struct(new("Full", Shapes.Bool), new("Entries", Keys), new("Deleted", _texts));

    public static ShapeWriter Nodes { get; } = Shapes.List(_node);

    public static ShapeWriter Services { get; } = Shapes.Map(_texts);

    public static ShapeWriter Checks { get; } = Shapes.List(_check);

    public static ShapeWriter Instances { get; } = Shapes.List(Shapes.Struct(new("Node", _node), new("Service", _service), new("Checks", Checks)));

    public static ShapeWriter Events { get; } = Shapes.List(Shapes.Struct(
        new("ID", Shapes.Text), new("Name", Shapes.Text), new("Payload", Shapes.Bytes), new("NodeFilter", Shapes.Text), new("ServiceFilter", Shapes.Text),
        new("TagFilter", Shapes.Text), new("Version", Shapes.Number), new("LTime", Shapes.Number)));

    public static ShapeWriter CaRoots { get; } = Shapes.Struct(
        new("ActiveRootID", Shapes.Text),
        new("TrustDomain", Shapes.Text),
        new("Roots", Shapes.List(Shapes.Struct(
            new("ID", Shapes.Text), new("Name", Shapes.Text), new("RootCert", Shapes.Text), new("Active", Shapes.Bool),
            new("CreateIndex", Shapes.Number), new("ModifyIndex", Shapes.Number)))));

    public static ShapeWriter Leaf { get; } = Shapes.Struct(
        new("SerialNumber", Shapes.Text), new("CertPEM", Shapes.Text), new("PrivateKeyPEM", Shapes.Text), new("Service", Shapes.Text),
        new("ServiceURI", Shapes.Text), new("ValidAfter", Shapes.Text), new("ValidBefore", Shapes.Text),
        new("CreateIndex", Shapes.Number), new("ModifyIndex", Shapes.Number));

    /// <summary>The agent answers with a list of one.</summary>
    public static void Key(GoJsonWriter writer, GoJsonValue answer)
    {
        if (answer.Items.Count == 0)
        {
            writer.Null();
            return;
        }

        _key(writer, answer.Items[0]);
    }
}
