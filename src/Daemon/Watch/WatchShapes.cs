using static Consul.Fast.Daemon.Watch.JsonShape;

namespace Consul.Fast.Daemon.Watch;

/// <summary>The JSON shapes that each watch type passes to its handler.</summary>
internal static class WatchShapes
{
    /// <summary>An alias, because <c>Text</c> would otherwise resolve to the namespace.</summary>
    private static readonly JsonShape Text = JsonShape.Text;

    public static readonly JsonShape KeyValue = Struct(
        new("Key", Text), new("CreateIndex", Number), new("ModifyIndex", Number), new("LockIndex", Number), new("Flags", Number),
        new("Value", Bytes), new("Session", Text), new("Namespace", Text, true));

    public static readonly JsonShape Node = Struct(
        new("ID", Text), new("Node", Text), new("Address", Text), new("Datacenter", Text), new("TaggedAddresses", Map(Text)),
        new("Meta", Map(Text)), new("CreateIndex", Number), new("ModifyIndex", Number));

    public static readonly JsonShape Check = Struct(
        new("Node", Text), new("CheckID", Text), new("Name", Text), new("Status", Text), new("Notes", Text), new("Output", Text),
        new("ServiceID", Text), new("ServiceName", Text), new("ServiceTags", List(Text)), new("Type", Text),
        new("Namespace", Text, true), new("Definition", Struct(
            new("Interval", Duration), new("Timeout", Duration), new("DeregisterCriticalServiceAfter", Duration), new("HTTP", Text),
            new("Header", Map(List(Text))), new("Method", Text), new("Body", Text), new("TLSServerName", Text),
            new("TLSSkipVerify", Flag), new("TCP", Text), new("GRPC", Text), new("GRPCUseTLS", Flag))),
        new("CreateIndex", Number), new("ModifyIndex", Number));

    public static readonly JsonShape Event = Struct(
        new("ID", Text), new("Name", Text), new("Payload", Bytes), new("NodeFilter", Text), new("ServiceFilter", Text),
        new("TagFilter", Text), new("Version", Number), new("LTime", Number));

    private static readonly JsonShape MeshGateway = Struct(new JsonField("Mode", Text, true));

    private static readonly JsonShape Upstream = Struct(
        new("DestinationType", Text, true), new("DestinationNamespace", Text, true), new("DestinationName", Text),
        new("Datacenter", Text, true), new("LocalBindAddress", Text, true), new("LocalBindPort", Number, true),
        new("LocalBindSocketPath", Text, true), new("LocalBindSocketMode", Text, true), new("Config", Free, true),
        new("MeshGateway", MeshGateway), new("CentrallyConfigured", Flag, true));

    private static readonly JsonShape ExposedPath = Struct(
        new("ListenerPort", Number, true), new("Path", Text, true), new("LocalPathPort", Number, true), new("Protocol", Text, true),
        new("ParsedFromCheck", Flag));

    private static readonly JsonShape Proxy = Struct(
        new("DestinationServiceName", Text, true), new("DestinationServiceID", Text, true), new("LocalServiceAddress", Text, true),
        new("LocalServicePort", Number, true), new("LocalServiceSocketPath", Text, true), new("Mode", Text, true),
        new("TransparentProxy", Pointer(Struct(new("OutboundListenerPort", Number, true), new("DialedDirectly", Flag, true))), true),
        new("Config", Free, true), new("Upstreams", List(Upstream), true), new("MeshGateway", MeshGateway),
        new("Expose", Struct(new("Checks", Flag, true), new("Paths", List(ExposedPath), true))));

    public static readonly JsonShape Service = Struct(
        new("Kind", Text, true), new("ID", Text), new("Service", Text), new("Tags", List(Text)), new("Meta", Map(Text)),
        new("Port", Number), new("Ports", List(Struct(new("Name", Text), new("Port", Number), new("Default", Flag))), true),
        new("Address", Text), new("SocketPath", Text, true),
        new("TaggedAddresses", Map(Struct(new("Address", Text), new("Port", Number))), true),
        new("Weights", Struct(new("Passing", Number), new("Warning", Number))), new("EnableTagOverride", Flag),
        new("CreateIndex", Number, true), new("ModifyIndex", Number, true), new("ContentHash", Text, true),
        new("Proxy", Pointer(Proxy), true),
        new("Connect", Pointer(Struct(new("Native", Flag, true), new("SidecarService", Free, true))), true),
        new("Namespace", Text, true), new("Datacenter", Text, true));

    public static readonly JsonShape ServiceEntry = Struct(
        new("Node", Pointer(Node)), new("Service", Pointer(Service)), new("Checks", List(Check)));
}
