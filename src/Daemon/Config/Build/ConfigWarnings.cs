using System.Globalization;
using System.Net;
using System.Text;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Warnings about configurations that work but are probably unintended.</summary>
internal static class ConfigWarnings
{
    private const string DeploymentTable = "See https://www.consul.io/docs/internals/consensus.html#deployment-table";

    /// <param name="reader">A reader that ignores defaults, because only explicit settings cause a warning.</param>
    public static void Add(AgentConfig config, ConfigReader reader)
    {
        List<string> warnings = reader.Warnings;
        AddDeprecated(reader);
        AddTolerated(config, reader);
        AddBootstrap(config, warnings);
        AddJoinAddresses(reader);
        AddNodeName(config.Node.Name, warnings);
        IEnumerable<NodeService> services = config.ServiceDefinitions.Select(ServiceConversion.ToService);
        warnings.AddRange(services.Select(DefinitionRules.FindPortWarning).OfType<string>());
        AddRepeatedIds(config, warnings);
        foreach (string key in (ReadOnlySpan<string>)["encrypt_verify_incoming", "encrypt_verify_outgoing"])
        {
            if (!reader.Flag(key) || KeyringPaths.HasKey(config)) continue;
            warnings.Add($"{key} = true has no effect without a key: gossip is not encrypted. Set 'encrypt'.");
        }

        if (config is { HasHttpsPort: true, HasHttpsCertificate: false })
        {
            warnings.Add(
                "ports.https is set without a certificate, so HTTPS is not served. Set cert_file and key_file "
                + "(\"tls cert create -server\" creates them) and reload.");
        }

        if (config.Checks.EnableRemoteScripts && !config.Acl.Enabled && config.Http.AllowWriteFrom.Count == 0)
        {
            warnings.Add(
                "using enable-script-checks without ACLs and without allow_write_http_from is DANGEROUS, use "
                + "enable-local-script-checks instead, "
                + "see https://www.hashicorp.com/blog/protecting-consul-from-rce-risk-in-specific-configurations/");
        }

        if (config.Autopilot.LastContactThreshold < TimeSpan.Zero)
        {
            warnings.Add("autopilot.last_contact_threshold is negative: autopilot will consider all servers unhealthy");
        }

        if (config.AutoEncrypt.AllowTls && !config.Tls.VerifyIncoming && !config.Tls.VerifyIncomingRpc)
        {
            warnings.Add(
                "if auto_encrypt.allow_tls is turned on, either verify_incoming or verify_incoming_rpc should be enabled. "
                + "It is necessary to turn it off during a migration to TLS, but it should definitely be turned on afterwards.");
        }

        if (!config.Server.Enabled && reader.Flag("rpc.enable_streaming"))
        {
            warnings.Add("rpc.enable_streaming = true has no effect when not running in server mode");
        }

        if (config.Server.Enabled && reader.Flag("use_streaming_backend") && !config.Server.EnableStreaming)
        {
            warnings.Add("use_streaming_backend = true requires rpc.enable_streaming on servers to work properly");
        }
    }

    /// <summary>Consul rejects these values. They are warnings here, because released versions start with them.</summary>
    private static void AddTolerated(AgentConfig config, ConfigReader reader)
    {
        List<string> warnings = reader.Warnings;
        if (config.Acl.DownPolicy is not ("allow" or "deny" or "extend-cache" or "async-cache"))
        {
            warnings.Add($"invalid ACL down policy {GoText.Quote(config.Acl.DownPolicy)}, so the default policy applies during an outage: "
                + "use allow, deny, extend-cache or async-cache");
        }

        foreach (string recursor in config.Dns.Recursors.Where(static address => !IsHostAndPort(address)))
            warnings.Add($"Invalid recursor address: {GoText.Quote(recursor)} is not a host with an optional port number");
        if (Unsupported.CheckPartition(reader.Text("partition")) is { } error) warnings.Add($"'partition' is ignored: {error}");
        if (reader.Flag("read_replica") && !config.Server.Enabled)
            reader.Ignore("read_replica", "'read_replica' is ignored: it requires 'server = true'");
    }

    /// <summary>The warning omits the entry, which may be a mistyped cloud auto-join entry with credentials.</summary>
    private static void AddJoinAddresses(ConfigReader reader)
    {
        foreach (string key in (ReadOnlySpan<string>)["retry_join", "retry_join_wan", "start_join", "start_join_wan"])
        {
            if (reader.Strings(key).Any(IsMalformed))
                reader.Warnings.Add($"{key} has an entry with white space, a separator or quotes; each entry must be one plain address");
            if (reader.Strings(key).Any(static entry => entry.Split(':') is [_, var text] && int.TryParse(text, out int port)
                && port > IPEndPoint.MaxPort))
            {
                reader.Warnings.Add($"{key} has an entry with a port above 65535");
            }
        }

        static bool IsMalformed(string entry) => !Secrets.HasJoinSettings(entry) && !entry.Contains("{{", StringComparison.Ordinal)
            && entry.Split('/')[^1].Any(static c => char.IsWhiteSpace(c) || c is ',' or ';' or '"' or '\'');
    }

    private static bool IsHostAndPort(string address) => IPEndPoint.TryParse(address, out _)
        || (address.Split(':') is [var host, var port] && !host.AsSpan().ContainsAny("/[]@,")
            && ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out _));

    private static void AddDeprecated(ConfigReader reader)
    {
        if (reader.Has("acl_enforce_version_8"))
        {
            reader.Warnings.Add("config key \"acl_enforce_version_8\" is deprecated and should be removed");
        }

        if (reader.Has("acl_datacenter"))
        {
            reader.Warnings.Add("The 'acl_datacenter' field is deprecated. Use the 'primary_datacenter' field instead.");
        }

        foreach (string key in (ReadOnlySpan<string>)["", "_dir", "_content_path"])
        {
            string current = key.Length == 0 ? "enabled" : key[1..];
            if (reader.Has($"ui{key}"))
            {
                reader.Warnings.Add($"The 'ui{key}' field is deprecated. Use the 'ui_config.{current}' field instead.");
            }
        }
    }

    private static void AddBootstrap(AgentConfig config, List<string> warnings)
    {
        int expect = config.Server.BootstrapExpect;
        if (expect == 1) warnings.Add("BootstrapExpect is set to 1; this is the same as Bootstrap mode.");
        if (config.Server.Bootstrap) warnings.Add("bootstrap = true: do not enable unless necessary");
        if (expect == 2)
        {
            warnings.Add($"bootstrap_expect = 2: A cluster with 2 servers will provide no failure tolerance. {DeploymentTable}");
        }
        else if (expect > 2 && expect % 2 == 0)
        {
            warnings.Add(
                "bootstrap_expect is even number: A cluster with an even number of servers does not achieve optimum fault tolerance. "
                + DeploymentTable);
        }

        if (expect > 1) warnings.Add($"bootstrap_expect > 0: expecting {expect} servers");
    }

    /// <summary>This is no error, because a later file may be meant to override a definition.</summary>
    private static void AddRepeatedIds(AgentConfig config, List<string> warnings)
    {
        AddFor("service", config.ServiceDefinitions.Select(static service => service.Id.Length > 0 ? service.Id : service.Name));
        foreach (var checks in config.CheckDefinitions.GroupBy(static check => check.ServiceId, StringComparer.OrdinalIgnoreCase))
            AddFor("check", checks.Select(static check => check.CheckId.Length > 0 ? check.CheckId : check.Name));

        void AddFor(string kind, IEnumerable<string> ids) => warnings.AddRange(
            from id in ids.CountBy(static id => id, StringComparer.OrdinalIgnoreCase)
            where id.Value > 1
            select $"{id.Value} {kind} definitions have the ID {GoText.Quote(id.Key)}, so only the last one is registered. "
                + "Give each its own 'id'.");
    }

    private static void AddNodeName(string name, List<string> warnings)
    {
        if (!name.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-'))
        {
            warnings.Add(
                $"Node name \"{name}\" will not be discoverable via DNS due to invalid characters. Valid characters include all "
                + "alpha-numerics and dashes.");
        }
        else if (Encoding.UTF8.GetByteCount(name) > DefinitionRules.MaxDnsLabel)
        {
            warnings.Add(
                $"Node name \"{name}\" will not be discoverable via DNS due to it being too long. Valid lengths are between 1 and 63 "
                + "bytes.");
        }
    }
}
