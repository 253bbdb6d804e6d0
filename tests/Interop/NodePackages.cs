namespace Consul.Fast.Interop.Tests;

/// <summary>The npm packages of <c>Node/package.json</c>: a gRPC client with xDS support, which includes Envoy's API definitions.</summary>
internal static class NodePackages
{
    public const string Name = "@grpc/grpc-js-xds";

    private const string Variable = "CONSUL_FAST_PEER_NODE_MODULES";

    /// <summary>The <c>node_modules</c> folder. Scripts find the packages if <c>NODE_PATH</c> names it.</summary>
    public static string Folder => Environment.GetEnvironmentVariable(Variable) ?? "";

    /// <summary>The reason the packages are unavailable, or null if they are available.</summary>
    public static string? Missing =>
        Folder.Length > 0 && Directory.Exists(Path.Combine(Folder, Name)) ? null : $"{Variable} does not name a folder with {Name}";

    public static string Script(string name) => Path.Combine(AppContext.BaseDirectory, "Node", name);
}
