using System.Security.Cryptography;
using System.Text;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// Marks keyring files that were created from the <c>encrypt</c> setting and have never been used with another member. Their key may be
/// wrong, so a different configured key replaces it. Keyring files without the marker always take precedence, which includes files that
/// Consul or an older version wrote. The marker holds a hash of the key, so it stops applying when anything changes the files.
/// </summary>
internal sealed class UnconfirmedKey(AgentConfig config, ILogger logger)
{
    private readonly string _path = KeyringPaths.Lan(config) + ".unconfirmed";
    private readonly string[] _keyrings = [KeyringPaths.Lan(config), KeyringPaths.Wan(config)];
    private readonly WorkQueue _files = new("keyring-marker");
    private readonly Lock _gate = new();
    private Task? _confirming;

    /// <summary>Completes when a requested confirmation has been written.</summary>
    public Task Flushed => Volatile.Read(ref _confirming) ?? Task.CompletedTask;

    /// <summary>
    /// Deletes unconfirmed keyring files that hold another key, and writes the marker if the files are about to be created.
    /// </summary>
    /// <exception cref="IOException">A file cannot be accessed.</exception>
    public void Prepare(GossipKey configured)
    {
        string[] existing = [.. _keyrings.Where(Path.Exists)];
        if (existing.Length > 0)
        {
            if (!File.Exists(_path)) return;
            string marked = TextFile.Read(_path);
            if (marked == Hash(configured) || !existing.All(path => HoldsOnly(path, marked))) return;
            foreach (string path in existing) File.Delete(path);
            logger.UnconfirmedKeyReplaced();
        }

        PlatformFiles.CreateDirectory(Path.GetDirectoryName(_path)!);
        AtomicFile.Write(_path, Encoding.ASCII.GetBytes(Hash(configured)), durable: true);
    }

    /// <summary>Removes the marker, because the agent has seen another member. Does not block.</summary>
    public void Confirm()
    {
        lock (_gate) _confirming ??= _files.RunAsync(Delete);
    }

    private void Delete()
    {
        try
        {
            if (!File.Exists(_path)) return;
            File.Delete(_path);
            DiskSync.SyncParentDirectory(_path);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            logger.KeyringNotWritten(_path, GoErrors.Reason(ex, _path));
        }
    }

    private static bool HoldsOnly(string path, string hash) => KeyringFile.Read(path, out _) is { Keys: [var key] } && Hash(key) == hash;

    private static string Hash(GossipKey key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(key.ToBase64())));
}
