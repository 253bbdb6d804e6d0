using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads and validates <c>datacenter_groups</c>. Names are lowercased, like that of the agent's datacenter.</summary>
internal static class DatacenterGroupsSection
{
    private const string Key = "datacenter_groups";

    /// <exception cref="ConfigException">A group is invalid.</exception>
    public static IReadOnlyList<DatacenterGroupConfig> Read(ConfigReader reader)
    {
        DatacenterGroupConfig[] groups =
        [
            .. from pair in reader.Object(Key)?.Pairs ?? []
               let members = (pair.Value as List<object?> ?? []).OfType<string>().Select(static name => name.ToLowerInvariant())
               select new DatacenterGroupConfig(pair.Key.ToLowerInvariant(), [.. members.Distinct()]),
        ];
        foreach (DatacenterGroupConfig group in groups) Check(group, groups);
        return groups;
    }

    private static void Check(DatacenterGroupConfig group, DatacenterGroupConfig[] all)
    {
        string path = $"{Key}[{GoText.Quote(group.Name)}]";
        if (group.Name.Length == 0 || group.Members.Contains("")) throw new ConfigException($"{path}: a name cannot be empty");
        ConfigValidator.CheckName($"a name in {Key}", group.Name);
        if (all.Count(other => other.Name == group.Name) > 1) throw new ConfigException($"{path} is defined twice; names ignore case");
        if (group.Members.Count == 0) throw new ConfigException($"{path} must list a datacenter, or \"*\" for all datacenters");
        foreach (string member in group.NamedMembers)
        {
            ConfigValidator.CheckName($"a member of {path}", member);
            if (all.Any(other => other.Name == member))
                throw new ConfigException($"{path}: {GoText.Quote(member)} is a group, but members must be datacenters");
        }
    }
}
