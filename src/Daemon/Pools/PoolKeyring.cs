using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.GoCompat;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Daemon.Pools;

/// <summary>A gossip pool's keyring, and the optional file that persists it across restarts.</summary>
internal sealed class PoolKeyring : IAsyncDisposable
{
    private readonly KeyringFile? _file;

    private PoolKeyring(Keyring keys, KeyringFile? file)
    {
        Keys = keys;
        _file = file;
    }

    public Keyring Keys { get; }

    /// <summary>The callback to invoke when the keys change; null if the keys are not persisted. Does not block.</summary>
    public Action<Keyring>? Changed => _file is null ? null : _file.Save;

    /// <summary>
    /// Loads the keyrings of both pools from the keyring files, creating missing files from the configured key. A keyring is null if its
    /// pool is not encrypted. Only servers have a WAN pool. The files take precedence, except for an <see cref="UnconfirmedKey"/>.
    /// </summary>
    /// <exception cref="ConfigException">The configured key or a keyring file is unusable.</exception>
    public static (PoolKeyring? Lan, PoolKeyring? Wan) Load(AgentConfig config, TimeProvider time, ILogger logger)
    {
        bool hasWan = config.Server.Enabled && config.Addresses.SerfWanAdvertise is not null;
        string text = config.Gossip.EncryptKey;
        if (!KeyringPaths.AreUsed(config))
        {
            if (text.Length == 0) return (null, null);
            GossipKey key = KeyringFile.Decode(text, out string error) ?? throw CreateError(error);
            return (new PoolKeyring(new Keyring(key), null), hasWan ? new PoolKeyring(new Keyring(key), null) : null);
        }

        string lanPath = KeyringPaths.Lan(config);
        string wanPath = KeyringPaths.Wan(config);
        if (text.Length > 0) PrepareMarker(config, text, logger);
        bool newLan = text.Length > 0 && CreateMissing(lanPath, text);
        bool newWan = text.Length > 0 && hasWan && CreateMissing(wanPath, text);
        Keyring? lan = Read(lanPath);
        Keyring? wan = hasWan ? Read(wanPath) : null;
        if (text.Length > 0)
        {
            if (!newLan && Lacks(lan, text)) logger.KeyNotInKeyring("LAN");
            if (hasWan && !newWan && Lacks(wan, text)) logger.KeyNotInKeyring("WAN");
        }

        return (CreatePersisted(lan, lanPath), CreatePersisted(wan, wanPath));

        PoolKeyring? CreatePersisted(Keyring? keys, string path) =>
            keys is null ? null : new PoolKeyring(keys, new KeyringFile(path, logger, time));
    }

    public ValueTask DisposeAsync() => _file?.DisposeAsync() ?? default;

    /// <exception cref="ConfigException">The configured key is unusable.</exception>
    public static void CheckKey(string text)
    {
        if (text.Length > 0) _ = Decode(text);
    }

    private static GossipKey Decode(string text) =>
        KeyringFile.Decode(text, out string error) ?? throw CreateError($"Invalid key: {error}");

    private static void PrepareMarker(AgentConfig config, string text, ILogger logger)
    {
        // An invalid key is an error only if a file must be created from it.
        if (KeyringFile.Decode(text, out _) is not { } key) return;
        try
        {
            new UnconfirmedKey(config, logger).Prepare(key);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw CreateError(GoErrors.File("open", KeyringPaths.Lan(config), ex));
        }
    }

    /// <returns>Whether the file was missing and has been created.</returns>
    private static bool CreateMissing(string path, string text)
    {
        if (Path.Exists(path)) return false;
        GossipKey key = Decode(text);
        try
        {
            KeyringFile.Create(path, key);
        }
        catch (Exception e) when (GoErrors.IsFileError(e))
        {
            throw CreateError(GoErrors.File("open", path, e));
        }

        return true;
    }

    private static Keyring? Read(string path)
    {
        if (!Path.Exists(path)) return null;
        return KeyringFile.Read(path, out string error) ?? throw CreateError(error);
    }

    private static bool Lacks(Keyring? keys, string text) =>
        keys is null || KeyringFile.Decode(text, out _) is not { } key || !keys.Keys.Contains(key);

    private static ConfigException CreateError(string error) => new($"Failed to configure keyring: {error}");
}
