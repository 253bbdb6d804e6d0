using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads and validates <c>external_checks</c>.</summary>
internal static class ExternalCheckSection
{
    private const string Networks = "external_checks.allowed_networks";
    private const string NodeMeta = "external_checks.node_meta";

    public static ExternalCheckConfig Read(ConfigReader reader)
    {
        var config = new ExternalCheckConfig
        {
            Enabled = reader.Flag("external_checks.enabled"),
            AllowedNetworks = reader.Cidrs(
                Networks, static errors => $"{Networks}: {errors[0]}; use a form such as 10.20.0.0/16, or 10.20.0.5/32 for one address"),
            NodeMeta = reader.Has(NodeMeta) ? reader.StringMap(NodeMeta) : ExternalCheckConfig.DefaultNodeMeta,
            Group = reader.Text("external_checks.group"),
            Token = reader.Text("external_checks.token"),
            Deregister = reader.Flag("external_checks.deregister"),
        };
        if (config.Enabled && reader.Strings(Networks).Count == 0)
            reader.Errors.Add($"external_checks.enabled requires {Networks}, the networks that the checks may connect to");
        if (config.Group.Length == 0 || !config.Group.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            reader.Errors.Add($"external_checks.group: {GoText.Quote(config.Group)} must consist of letters, digits, - and _");
        return config;
    }
}
