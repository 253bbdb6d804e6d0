using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>The daemon's layers are ordered, and each may depend only on lower layers.</summary>
public sealed class LayerTests
{
    private const string Daemon = "src/Daemon/";
    private const string Namespace = "Consul.Fast.Daemon.";

    /// <summary>Lowest layer first; <c>Host</c> wires them all together.</summary>
    private static readonly string[] s_layers =
    [
        "Files", "Text", "Filter", "Config", "Telemetry", "Acl", "Pki", "Rpc", "Audit", "Json", "Envoy", "Pools", "Grpc", "Role",
        "Outbound", "AutoJoin", "Login", "Compatibility", "Checks", "Client", "Cache", "Datacenters", "Server", "Agent", "Xds", "Dns",
        "Http", "Cli", "Watch", "Host",
    ];

    /// <summary>Files that depend on a higher layer. The list may only shrink.</summary>
    private static readonly HashSet<string> s_exceptions = [];

    [Fact]
    public void Every_layer_is_listed() => Assert.Equal(
        s_layers.Order(StringComparer.Ordinal),
        Repository.Sources.Select(GetLayer).OfType<string>().Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Layers_depend_only_on_lower_layers() => Offences.OnlyKnown(Repository.Sources.SelectMany(LaterLayers), s_exceptions);

    /// <summary>The layers above <c>Server</c> also run on client agents, so they reach a server only through <c>Rpc</c>.</summary>
    [Fact]
    public void Only_the_host_uses_the_server() => Offences.None(
        from file in Repository.Sources
        where GetLayer(file) is not (null or "Server" or "Host")
        where file.Tree.DescendantNodes().OfType<NameSyntax>().Any(static name => GetLayer(name) == "Server")
        select $"{file.Path} uses Server; move what it needs into a lower layer");

    [Fact]
    public void An_upward_dependency_is_found()
    {
        SourceFile file = SourceFile.Create("src/Daemon/Text/X.cs", "using Consul.Fast.Daemon.Server.Leader;\nnamespace Consul.Fast.Daemon.Text;");
        Assert.Equal("src/Daemon/Text/X.cs: Server", Assert.Single(LaterLayers(file)).Key);
    }

    private static IEnumerable<(string Key, string What)> LaterLayers(SourceFile file)
    {
        if (GetLayer(file) is not { } own) return [];
        return from layer in file.Tree.DescendantNodes().OfType<NameSyntax>().Select(GetLayer).OfType<string>().Distinct()
               where Array.IndexOf(s_layers, layer) > Array.IndexOf(s_layers, own)
               select ($"{file.Path}: {layer}", $"{file.Path} is in {own}, which comes before {layer}");
    }

    private static string? GetLayer(SourceFile file)
    {
        string[] parts = file.Path.StartsWith(Daemon, StringComparison.Ordinal) ? file.Path[Daemon.Length..].Split('/') : [];
        return parts.Length > 1 ? parts[0] : null;
    }

    private static string? GetLayer(NameSyntax name)
    {
        string text = name.ToString();
        return text.StartsWith(Namespace, StringComparison.Ordinal) ? text[Namespace.Length..].Split('.')[0] : null;
    }
}
