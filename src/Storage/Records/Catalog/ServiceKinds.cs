namespace Consul.Fast.Storage.Records;

/// <summary>The kinds of mesh services. A typical service has an empty kind.</summary>
public static class ServiceKinds
{
    public const string ConnectProxy = "connect-proxy";
    public const string MeshGateway = "mesh-gateway";
    public const string TerminatingGateway = "terminating-gateway";
    public const string IngressGateway = "ingress-gateway";
    public const string ApiGateway = "api-gateway";

    /// <summary>A pseudo-kind used to count Connect-native instances; no service has this kind.</summary>
    public const string ConnectNative = "connect-native";

    public static IReadOnlyList<string> InMesh { get; } = [ConnectProxy, MeshGateway, TerminatingGateway, IngressGateway, ConnectNative];

    /// <summary>Returns whether a kind has proxy settings; unknown kinds are treated as typical services.</summary>
    public static bool IsProxy(string kind) => kind is ConnectProxy or MeshGateway or TerminatingGateway or IngressGateway or ApiGateway;
}
