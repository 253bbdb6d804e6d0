using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Envoy.ApiGateways;

/// <summary>
/// Binds routes to the listeners of API gateways. The leader stores the result as statuses, and agents generate Envoy's resources from it,
/// so the two agree. An invalid route or certificate affects only the listeners that refer to it.
/// </summary>
internal static class GatewayBinder
{
    /// <summary>A pure function of its arguments.</summary>
    public static GatewayBindings Bind(
        IReadOnlyList<ApiGatewayConfigEntry> gateways, IEnumerable<IGatewayRoute> routes, IBindingSource source)
    {
        Dictionary<string, ListenerBinding[]> listeners = gateways.ToDictionary(
            static gateway => gateway.Name,
            gateway => (gateway.Listeners ?? []).Select(listener => new ListenerBinding(gateway, listener, source)).ToArray());
        BoundRoute[] bound = [.. routes.Select(route => BindRoute(route, listeners, source))];
        foreach ((string gateway, ListenerBinding[] own) in listeners) UnbindExcessive(gateway, own, bound);
        return new([.. gateways.Select(gateway => Finish(gateway, listeners[gateway.Name]))], bound);
    }

    /// <summary>Returns the host names that a route serves on a listener, in lowercase. The route binds only if there are any.</summary>
    public static IEnumerable<string> FindHostnames(HttpRouteConfigEntry route, ApiGatewayListener listener)
    {
        string pattern = listener.Hostname.Length > 0 ? listener.Hostname.ToLowerInvariant() : ConfigEntryKinds.Wildcard;
        IEnumerable<string> names = route.Hostnames is not { Count: > 0 } own ? [pattern]
            : own.Select(static name => name.ToLowerInvariant()).Distinct().Where(
                name => pattern.StartsWith('*') ? name.EndsWith(pattern[1..], StringComparison.Ordinal) : name == pattern);

        // No request has such a name, and Envoy would reject all routes of the port.
        return names.Where(static name => !name.Any(char.IsControl));
    }

    private static BoundRoute BindRoute(IGatewayRoute route, Dictionary<string, ListenerBinding[]> gateways, IBindingSource source)
    {
        StatusCondition accepted = Validate(route, source);
        List<StatusCondition> conditions = [accepted];
        foreach (ResourceReference parent in route.Parents ?? [])
        {
            conditions.Add(!gateways.TryGetValue(parent.Name, out ListenerBinding[]? listeners)
                ? GatewayConditions.GatewayNotFound(parent)
                : GatewayConditions.ForParent(
                    parent, accepted.IsProblem() ? Describe(parent, "route has not been accepted") : Attach(route, parent, listeners)));
        }

        return new(route, GatewayConditions.Sort(conditions));
    }

    private static StatusCondition Validate(IGatewayRoute route, IBindingSource source)
    {
        if (!route.ServiceNames.Any()) return GatewayConditions.NoServices();
        if (route.ServiceNames.Contains("")) return GatewayConditions.InvalidChain("a service of the route has no name");
        if (ApiGatewayProblems.Find(route).FirstOrDefault() is { } problem) return GatewayConditions.UnsupportedValue(problem);

        // Every chain is read before the first error is returned, so that an agent loads all of them concurrently.
        foreach ((string service, string? protocol) in route.ServiceNames.Select(name => (name, source.FindProtocol(name))).ToArray())
        {
            if (protocol is null) return GatewayConditions.InvalidChain($"the discovery chain of {GoText.Quote(service)} is unavailable");
            if (protocol != route.Protocol)
                return GatewayConditions.InvalidChain("route protocol does not match targeted service protocol");
        }

        return GatewayConditions.RouteAccepted();
    }

    /// <summary>Adds a route to those listeners of a parent that fit.</summary>
    /// <returns>Null if at least one listener fits, otherwise the reason.</returns>
    private static string? Attach(IGatewayRoute route, ResourceReference parent, ListenerBinding[] listeners)
    {
        string section = parent.SectionName, failed = $"failed to bind route {route.Name} to gateway {parent.Name}";
        ListenerBinding[] named = [.. listeners.Where(listener => section.Length == 0 || listener.Definition.Name == section)];
        if (named.Length == 0) return $"{failed} with listener '{section}'";
        string?[] problems =
            [.. named.Where(listener => listener.Definition.Protocol == route.Protocol).Select(listener => listener.TryAdd(route))];
        if (problems.Length > 0) return problems.Contains(null) ? null : Describe(parent, problems[0]!);
        return section.Length == 0
            ? $"{failed}: it has no {route.Protocol} listener" : $"{failed}: listener {section} is not a {route.Protocol} listener";
    }

    private static void UnbindExcessive(string gateway, ListenerBinding[] listeners, BoundRoute[] routes)
    {
        Dictionary<IGatewayRoute, string> excessive = RouteBudget.FindExcessive(listeners);
        if (excessive.Count == 0) return;
        foreach (ListenerBinding listener in listeners) listener.Remove(excessive.ContainsKey);
        for (int i = 0; i < routes.Length; i++)
        {
            if (!excessive.TryGetValue(routes[i].Entry, out string? problem)) continue;
            routes[i] = routes[i] with
            {
                Conditions =
                [
                    .. routes[i].Conditions.Select(condition => condition.Resource is { } parent && parent.Name == gateway
                        && !condition.IsProblem() ? GatewayConditions.ForParent(parent, Describe(parent, problem)) : condition),
                ],
            };
        }
    }

    private static string Describe(ResourceReference parent, string problem) => $"failed to bind route to gateway {parent.Name}: {problem}";

    private static BoundGateway Finish(ApiGatewayConfigEntry gateway, ListenerBinding[] listeners)
    {
        List<StatusCondition> conditions = [GatewayConditions.ForGateway(listeners.All(static listener => listener.TlsProblem is null))];
        List<BoundListener> bound = [];
        foreach (ListenerBinding listener in listeners)
        {
            ApiGatewayListener definition = listener.Definition;
            ResourceReference reference = new() { Kind = ConfigEntryKinds.ApiGateway, Name = gateway.Name, SectionName = definition.Name };

            // Nothing in a TCP connection selects a route, so a port has only one.
            bool hasRivals = definition.Protocol == "tcp" && listeners.Where(other => other.Definition.Port == definition.Port)
                .SelectMany(static other => other.Routes).DistinctBy(static route => route.Name).Count() > 1;
            conditions.Add(GatewayConditions.ForCertificates(reference, listener.TlsProblem));
            conditions.Add(listener.PortProblem is { } problem ? GatewayConditions.ProtocolConflict(reference, problem)
                : hasRivals ? GatewayConditions.RouteConflict(reference) : GatewayConditions.NoConflict(reference));
            bound.Add(new(definition, listener.Certificates, listener.Routes, IsOpen: listener.Routes.Count > 0 && !hasRivals));
        }

        return new(gateway, bound, GatewayConditions.Sort(conditions));
    }
}
