namespace Consul.Fast.Storage.State;

/// <summary>
/// Where newer Consul versions apply a command differently. Only the import of Consul's log uses these rules. The default value is for
/// every other log, whose entries must always have the same result.
/// </summary>
/// <param name="AllowsGetOrEmpty">A transaction may use <c>get-or-empty</c> at any state level.</param>
/// <param name="IgnoresNodeNameCase">A node whose name changes only its case retains its services, checks and sessions.</param>
/// <param name="HasConsulSessionChecks">
/// A session may be tied to any critical check of the type <c>session</c>, and such a check fails when any session with its name ends.
/// </param>
/// <param name="ReusesLastVirtualIp">Of several released virtual IPs, only the last is reused.</param>
internal readonly record struct ReplayRules(
    bool AllowsGetOrEmpty, bool IgnoresNodeNameCase, bool HasConsulSessionChecks, bool ReusesLastVirtualIp)
{
    /// <param name="version">Null for the latest.</param>
    public static ReplayRules ForConsul(Version? version)
    {
        bool IsAtLeast(int minor, int patch) => version is null || version >= new Version(1, minor, patch);
        return new(IsAtLeast(14, 0), IsAtLeast(11, 4), IsAtLeast(21, 0), ReusesLastVirtualIp: true);
    }
}
