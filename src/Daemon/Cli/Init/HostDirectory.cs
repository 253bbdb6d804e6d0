using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Cli.Init;

/// <summary>
/// An existing host directory, as its <c>agent.hcl</c> describes it. Changes replace single lines, so that an operator's edits survive.
/// Methods that write throw the file system's exceptions.
/// </summary>
internal sealed partial class HostDirectory
{
    public const string AgentFile = "agent.hcl";
    public const string AuditFile = "audit.hcl";
    public const string BootstrapFile = "bootstrap.hcl";

    /// <summary>The snapshot for a rebuild. It has a directory of its own, because agents warn about unknown files.</summary>
    public const string SnapshotFile = SnapshotFolder + "/state.snap";

    private const string SnapshotFolder = "bootstrap";

    private readonly ConfigObject _config;
    private string _text;

    private HostDirectory(string location, string text, ConfigObject config, IPAddress address) =>
        (Location, _text, _config, Address) = (location, text, config, address);

    public string Location { get; }

    public IPAddress Address { get; }

    public string Name => GetText("node_name");

    public string Datacenter => GetText("datacenter");

    public string DataDirectory => GetText("data_dir");

    public string GossipKey => GetText("encrypt");

    public string ApiVersion => GetText("api_version");

    public HostRole Role => _config["server"] is not true ? HostRole.Client
        : _config["read_replica"] is true ? HostRole.ReadReplica : HostRole.Voter;

    /// <summary>The token that gives access to this agent only; empty if there is none.</summary>
    public string RecoveryToken => GetToken("agent_recovery") is { Length: > 0 } token ? token : GetToken("agent_master");

    /// <summary>The tokens that the servers store for this host.</summary>
    public IEnumerable<HostToken> Tokens => ((HostToken[])
    [
        new(HostTokenKind.Agent, Name, GetToken("agent")),
        new(HostTokenKind.Dns, Name, GetToken("dns")),
        new(HostTokenKind.Replication, Name, GetToken("replication")),
    ]).Where(static token => token.Secret.Length > 0);

    /// <summary>Reads the host directories in a folder, in name order. Skips those that cannot be read, with a warning.</summary>
    public static HostDirectory[] ReadAll(string folder, TextWriter errors)
    {
        if (!Directory.Exists(folder)) return [];
        List<HostDirectory> hosts = [];
        try
        {
            foreach (string location in Directory.GetDirectories(folder).Order(StringComparer.Ordinal))
            {
                if (TryRead(location, out string error) is { } host) hosts.Add(host);
                else errors.WriteLine($"Warning: skipping {location}: {error}");
            }
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            errors.WriteLine($"Warning: skipping all hosts: {GoErrors.File("open", folder, ex)}");
        }

        return [.. hosts];
    }

    /// <summary>Updates the join addresses and the gossip key. Returns whether the file has changed.</summary>
    public bool Update(ClusterDescription cluster, string gossipKey)
    {
        string text = SetAddresses(_text, "retry_join", cluster.Get(Datacenter).Addresses.Except([Address]));
        if (Role != HostRole.Client) text = SetAddresses(text, "retry_join_wan", cluster.GetWanPeers(Datacenter));
        return Save(SetValue(text, "encrypt", $"\"{gossipKey}\""));
    }

    /// <summary>Returns the content of <c>agent.hcl</c> for this host at another address.</summary>
    public string FormatAgentAt(IPAddress address) => _text.Replace($"\"{Address}\"", $"\"{address}\"", StringComparison.Ordinal);

    /// <summary>Changes the address in <c>agent.hcl</c>. Read the directory again afterwards.</summary>
    public void MoveTo(IPAddress address) => Save(FormatAgentAt(address));

    /// <summary>Deletes everything that lets this server form a new cluster. Returns whether there was anything.</summary>
    public bool DeleteBootstrapSettings()
    {
        string file = Path.Combine(Location, BootstrapFile), folder = Path.Combine(Location, SnapshotFolder);
        bool hadFile = File.Exists(file);
        File.Delete(file);
        if (File.Exists(Path.Combine(Location, SnapshotFile)))
        {
            File.Delete(Path.Combine(Location, SnapshotFile));
            Directory.Delete(folder);
        }

        // Earlier versions of init wrote bootstrap_expect into agent.hcl.
        return Save(ExpectLine().Replace(_text, "")) || hadFile;
    }

    private static HostDirectory? TryRead(string location, out string error)
    {
        string file = Path.Combine(location, AgentFile);
        try
        {
            string content = TextFile.Read(file);
            ConfigObject config = FileSource.Parse(content, json: false, file);
            error = $"{AgentFile} needs node_name, datacenter, data_dir, and an IP address in bind_addr";
            return config["node_name"] is string && config["datacenter"] is string && config["data_dir"] is string
                && IPAddress.TryParse(config["bind_addr"] as string, out IPAddress? address)
                ? new HostDirectory(location, content, config, address) : null;
        }
        catch (Exception ex) when (ex is ConfigException || GoErrors.IsFileError(ex))
        {
            error = ex is ConfigException ? ex.Message : GoErrors.File("open", file, ex);
            return null;
        }
    }

    /// <summary>Replaces the value of a top-level setting, if that is a string or a list on one line.</summary>
    private static string SetValue(string text, string key, string value) =>
        SettingLine().Replace(text, line => line.Groups["key"].Value == key ? line.Groups["start"].Value + value : line.Value);

    [GeneratedRegex("""^(?<start>(?<key>\w+) *= *)(?:"[^"\n]*"|\[[^\]\n]*\])""", RegexOptions.Multiline)]
    private static partial Regex SettingLine();

    [GeneratedRegex(@"^bootstrap_expect *=.*\n", RegexOptions.Multiline)]
    private static partial Regex ExpectLine();

    /// <summary>Sets a list of join addresses, unless the operator has put host names or cloud auto-join there.</summary>
    private string SetAddresses(string text, string key, IEnumerable<IPAddress> addresses)
    {
        IPAddress[] wanted = [.. addresses];
        if (_config[key] is not List<object?> values)
            return wanted.Length == 0 ? text : $"{text.TrimEnd()}\n\n{key} = {AgentConfigText.FormatAddresses(wanted)}\n";
        IPAddress?[] current = [.. values.Select(static value => IPAddress.TryParse(value as string, out IPAddress? ip) ? ip : null)];
        return current.Contains(null) || current.ToHashSet().SetEquals(wanted)
            ? text : SetValue(text, key, AgentConfigText.FormatAddresses(wanted));
    }

    /// <summary>Writes in place, so that the file keeps its owner: a container may read it as another user.</summary>
    private bool Save(string text)
    {
        if (text == _text) return false;
        using var file = new FileStream(Path.Combine(Location, AgentFile), FileMode.Open, FileAccess.Write, FileShare.Read, bufferSize: 0);
        file.Write(Encoding.UTF8.GetBytes(text));
        file.SetLength(file.Position);
        DiskSync.SyncFile(file);
        _text = text;
        return true;
    }

    private string GetText(string key) => _config[key] as string ?? "";

    private string GetToken(string key) => ((_config["acl"] as ConfigObject)?["tokens"] as ConfigObject)?[key] as string ?? "";
}
