using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;

namespace Consul.Fast.Daemon.Host;

/// <summary>Resolves the node ID: from the configuration, from the data directory, or by generating a new one.</summary>
internal static class NodeIdFile
{
    public const string Name = "node-id";
    private const string InvalidSetting = "specified NodeID is invalid";

    /// <summary>
    /// Returns this node's ID as a lowercase UUID. A newly generated ID is written to the data directory, which must exist.
    /// </summary>
    /// <exception cref="ConfigException">The configured or stored ID is not a UUID, or the file cannot be accessed.</exception>
    public static string Resolve(NodeConfig node)
    {
        try
        {
            return node.Id.Length > 0 ? Parse(node.Id, InvalidSetting) : Stored(node);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            string file = Path.Combine(node.DataDir, Name);
            throw new ConfigException($"failed to setup node ID: {GoErrors.File("open", file, e)}", e);
        }
    }

    /// <exception cref="ConfigException">The configured ID is not a UUID.</exception>
    public static void CheckConfigured(NodeConfig node)
    {
        if (node.Id.Length > 0) _ = Parse(node.Id, InvalidSetting);
    }

    private static string Stored(NodeConfig node)
    {
        if (node.DataDir.Length == 0) return NewId(node);
        string file = Path.Combine(node.DataDir, Name);
        if (File.Exists(file)) return Parse(File.ReadAllText(file).Trim(), $"NodeID in {file} is invalid");
        string id = NewId(node);
        // Dev mode persists nothing, even if there is a data directory.
        if (!node.DevMode) AtomicFile.Write(file, Encoding.ASCII.GetBytes(id), durable: true);
        return id;
    }

    private static string Parse(string text, string error)
    {
        string id = text.ToLowerInvariant();
        return Guid.TryParseExact(id, "D", out _) ? id : throw new ConfigException($"failed to setup node ID: {error}: {text}");
    }

    private static string NewId(NodeConfig node)
    {
        if (node.DisableHostNodeId || CurrentPlatform.Host.ReadHostId() is not { } host) return Guid.NewGuid().ToString("D");
        byte[] hash = SHA512.HashData(Encoding.ASCII.GetBytes(host));
        return new Guid(hash.AsSpan(0, 16), bigEndian: true).ToString("D");
    }
}
