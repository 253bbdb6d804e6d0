using Consul.Fast.Daemon.Cli.Client;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary>Base class for the <c>consul kv</c> subcommands.</summary>
internal abstract class KvCommand() : ClientCommand(ClientFlagSets.Server | ClientFlagSets.Namespace)
{
    /// <summary>Strips a leading slash from a key. Users often type one, but keys never start with a slash.</summary>
    protected static string CleanKey(string key) => key.StartsWith('/') ? key[1..] : key;

    protected static string GetPath(string key) => KeyClient.GetPath(key);
}
