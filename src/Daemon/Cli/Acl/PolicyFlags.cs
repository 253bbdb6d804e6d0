using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>The flags that describe a policy.</summary>
internal sealed class PolicyFlags(FlagSet flags)
{
    public Flag<string> Name { get; } = flags.String("name", "The name by which tokens and roles can link to the policy.");

    public Flag<string> Description { get; } = flags.String("description", "A note on what the policy is for.");

    public Flag<List<string>> Datacenters { get; } = flags.Strings("valid-datacenter",
        "Restricts the policy to this datacenter. Repeat it for several. A policy without any applies everywhere.");

    public Flag<string> Rules { get; } = flags.String("rules",
        "The rules in HCL or JSON: the text itself, @FILE, or - for standard input.");
}
