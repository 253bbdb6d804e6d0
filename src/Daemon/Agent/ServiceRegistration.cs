using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Agent;

/// <summary>Derives a service definition's checks and their IDs, and validates the definition.</summary>
internal static class ServiceRegistration
{
    /// <summary>Finds the errors in well-formed config file definitions that prevent the agent from starting.</summary>
    public static IEnumerable<string> FindErrors(IReadOnlyList<ServiceDefinition> services, IReadOnlyList<CheckType> checks)
    {
        foreach (ServiceDefinition service in services)
        {
            if (FindTaggedAddressError(ServiceConversion.ToService(service)) is { } tagged) yield return $"{Describe(service)}: {tagged}";
        }

        foreach (CheckType check in services.SelectMany(GetChecks).Concat(checks))
        {
            if (check.Validate() is { } error) yield return $"{Describe(check)}: {error}";
        }
    }

    /// <summary>
    /// Finds the problems in config file definitions that do not prevent startup: services that the catalog rejects, unknown statuses, and
    /// checks that are renamed because their ID is taken.
    /// </summary>
    public static IEnumerable<string> FindWarnings(IReadOnlyList<ServiceDefinition> services, IReadOnlyList<CheckType> checks)
    {
        foreach (ServiceDefinition service in services)
        {
            if (ServiceAddress.Validate(service.Address) is { } address) yield return $"{Describe(service)}: {address}: {service.Address}";
            if (FindRepeatedIdError(GetChecks(service)) is { } repeated) yield return $"{Describe(service)}: {repeated}";
        }

        foreach (CheckType check in services.SelectMany(GetChecks).Concat(checks))
        {
            if (check.Status is not ("" or CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical))
                yield return $"{Describe(check)}: the status must be passing, warning or critical, not {GoText.Quote(check.Status)}";
        }

        var owners = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (CheckType check in services.SelectMany(GetChecks).Concat(checks))
        {
            string id = check.CheckId.Length > 0 ? check.CheckId : check.Name;
            if (owners.TryAdd(id, check.ServiceId) || owners[id].Equals(check.ServiceId, StringComparison.OrdinalIgnoreCase)) continue;
            yield return FindSharedIdError(id, check.ServiceId, owners[id]);
        }
    }

    /// <summary>Returns a service's default check IDs: the unnumbered ID and the first 16 numbered IDs.</summary>
    public static IEnumerable<string> DefaultCheckIds(string serviceId) =>
        Enumerable.Range(1, 16).Select(number => DefaultCheckId(serviceId, number)).Prepend(DefaultCheckId(serviceId, 0));

    /// <summary>Returns a service's checks, with default IDs and names filled in.</summary>
    public static IReadOnlyList<CheckType> GetChecks(ServiceDefinition definition)
    {
        string serviceId = definition.Id.Length > 0 ? definition.Id : definition.Name;
        CheckType[] specified = [.. definition.AllChecks];
        for (int i = 0; i < specified.Length; i++)
        {
            specified[i] = specified[i] with
            {
                CheckId = specified[i].CheckId.Length > 0
                    ? specified[i].CheckId
                    : DefaultCheckId(serviceId, specified.Length == 1 ? 0 : i + 1),
                Name = specified[i].Name.Length > 0 ? specified[i].Name : $"Service '{definition.Name}' check",
                ServiceId = serviceId,
            };
        }

        return specified;
    }

    /// <summary>
    /// Returns the error for a check ID that already belongs to another service or, if the owner ID is empty, to the node.
    /// </summary>
    public static string FindSharedIdError(string checkId, string serviceId, string ownerId)
    {
        return $"CheckID {GoText.Quote(checkId)} of {Name(serviceId)} belongs to {Name(ownerId)} already; "
            + "check IDs must be unique per agent";

        static string Name(string id) => id.Length > 0 ? $"service {GoText.Quote(id)}" : "the node";
    }

    /// <summary>
    /// Returns an error if different checks of a service share an ID, because only the last would run. Otherwise returns null.
    /// </summary>
    public static string? FindRepeatedIdError(IReadOnlyList<CheckType> checks)
    {
        for (int i = 1; i < checks.Count; i++)
        {
            for (int j = 0; j < i; j++)
            {
                if (!checks[i].CheckId.Equals(checks[j].CheckId, StringComparison.OrdinalIgnoreCase)) continue;
                if (CheckKinds.SameDefinition(checks[i], checks[j])) continue;
                return $"CheckID {GoText.Quote(checks[i].CheckId)} is given to two different checks";
            }
        }

        return null;
    }

    /// <summary>
    /// Returns an error if a tagged address does not match the address family in its name, otherwise null. As in Consul, wan_ipv6 is not
    /// validated.
    /// </summary>
    public static string? FindTaggedAddressError(NodeService service)
    {
        foreach ((string name, ServiceAddress address) in service.TaggedAddresses ?? SortedMap<ServiceAddress>.Empty)
        {
            (string version, AddressFamily family) = name switch
            {
                "lan_ipv4" or "wan_ipv4" => ("ipv4", AddressFamily.InterNetwork),
                "lan_ipv6" => ("ipv6", AddressFamily.InterNetworkV6),
                _ => ("", AddressFamily.Unspecified),
            };
            if (version.Length == 0) continue;
            if (!IPAddress.TryParse(address.Address, out IPAddress? parsed) || parsed.AddressFamily != family)
            {
                return $"Service tagged address \"{name}\" must be a valid {version} address";
            }
        }

        return null;
    }

    private static string Describe(ServiceDefinition service) => $"service {GoText.Quote(service.Name)}";

    private static string Describe(CheckType check) => $"check {GoText.Quote(check.CheckId.Length > 0 ? check.CheckId : check.Name)}";

    /// <param name="number">The check's 1-based number among several checks; 0 for a single check.</param>
    private static string DefaultCheckId(string serviceId, int number) =>
        number == 0 ? $"service:{serviceId}" : string.Create(CultureInfo.InvariantCulture, $"service:{serviceId}:{number}");
}
