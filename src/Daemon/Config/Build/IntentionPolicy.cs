using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Reads <c>default_intention_policy</c>.</summary>
internal static class IntentionPolicy
{
    private const string Key = "default_intention_policy";

    /// <returns>Whether connections that match no intention are allowed, or null if the ACL default policy decides.</returns>
    /// <exception cref="ConfigException">The value is invalid.</exception>
    public static bool? Read(ConfigReader reader, ApiVersion version)
    {
        string policy = reader.Text(Key);
        if (policy is not ("" or "allow" or "deny")) throw new ConfigException($"{Key} must be 'allow' or 'deny'");
        if (policy.Length == 0) return null;
        bool aclsDeny = reader.Flag("acl.enabled") && reader.Text(reader.Choose("acl.default_policy", "acl_default_policy")) == "deny";
        if (policy == "deny" || !aclsDeny || version.LetsIntentionPolicyAllow) return policy == "allow";
        reader.Ignore(Key, $"{Key} = \"allow\" has no effect: acl.default_policy denies. It takes precedence with api_version 1.21");
        return null;
    }
}
