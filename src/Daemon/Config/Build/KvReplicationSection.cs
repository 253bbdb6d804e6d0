using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads and validates <c>kv_replication</c>.</summary>
internal static class KvReplicationSection
{
    /// <exception cref="ConfigException">A rule is invalid.</exception>
    public static IReadOnlyList<KvReplicationRule> Read(ConfigReader reader)
    {
        var rules = new List<KvReplicationRule>();
        foreach (ConfigObject item in reader.List("kv_replication").OfType<ConfigObject>())
        {
            if (!reader.Flag("server")) throw new ConfigException("kv_replication can only be used on a server");
            var block = new ConfigBlock(item, reader);
            string prefix = block.Text("prefix");
            var rule = new KvReplicationRule(
                block.Text("source_datacenter").ToLowerInvariant(), prefix,
                block.Has("destination_prefix") ? block.Text("destination_prefix") : prefix)
            {
                Excludes = block.Strings("excludes") ?? [],
                Token = block.Text("token"),
            };
            if (Check(rule, rules, reader.Text("datacenter")) is { } error)
                throw new ConfigException($"kv_replication[{rules.Count}]: {error}");
            rules.Add(rule);
        }

        return rules;
    }

    private static string? Check(KvReplicationRule rule, List<KvReplicationRule> earlier, string datacenter)
    {
        if (rule.SourceDatacenter.Length == 0 || rule.SourceDatacenter.Equals(datacenter, StringComparison.OrdinalIgnoreCase))
            return "source_datacenter must name another datacenter";
        if ((CheckFolder("prefix", rule.Prefix) ?? CheckFolder("destination_prefix", rule.DestinationPrefix)) is { } error) return error;
        if (rule.Excludes.FirstOrDefault(exclude => exclude == rule.Prefix || !IsWithin(exclude, rule.Prefix)) is { } stray)
            return $"the exclude {GoText.Quote(stray)} must start with the prefix {GoText.Quote(rule.Prefix)} and be longer";
        string destination = rule.DestinationPrefix;
        string? overlapping = earlier.Select(static other => other.DestinationPrefix)
            .FirstOrDefault(other => IsWithin(destination, other) || IsWithin(other, destination));
        return overlapping is null ? null : $"the destination {GoText.Quote(destination)} overlaps {GoText.Quote(overlapping)}";
    }

    /// <summary>Without the trailing slash, the prefix <c>app</c> would also replace the keys under <c>apple/</c>.</summary>
    private static string? CheckFolder(string name, string prefix) =>
        prefix is [not '/', .., '/'] ? null : $"{name} must end with a slash and not start with one, such as \"global/\"";

    private static bool IsWithin(string key, string prefix) => key.StartsWith(prefix, StringComparison.Ordinal);
}
