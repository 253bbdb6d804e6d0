using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>Removes the parts of an API gateway or route that would allow more without their unknown fields.</summary>
/// <param name="report">Receives each change, with the fields that caused it.</param>
internal sealed class ApiGatewayDowngrade(Action<string, IEnumerable<string>> report)
{
    /// <summary>These only limit resources. Any other unknown field of a listener or a service may require TLS or a credential.</summary>
    private static readonly string[] s_limits = ["Limits", "MaxRequestHeadersKB"];

    public ApiGatewayConfigEntry Apply(ApiGatewayConfigEntry gateway, UnknownFields unknown)
    {
        if (gateway.Listeners is not { } listeners) return gateway;
        var retained = new List<ApiGatewayListener>();
        for (int i = 0; i < listeners.Count; i++)
        {
            IEnumerable<string> lost = unknown.Names.Intersect(["TLS", "ExtAuthz"]).Concat(FindRestrictions(unknown["Listeners"][i]));
            // These two are other sources of a certificate.
            if (listeners[i].Tls.Certificates is { Count: > 0 }) lost = lost.Except(["TLS", "SDS"]);
            if (lost.Any()) report($"removed the listener {GoText.Quote(listeners[i].Name)}", lost);
            else retained.Add(listeners[i]);
        }

        return gateway with { Listeners = retained };
    }

    public TcpRouteConfigEntry Apply(TcpRouteConfigEntry route, UnknownFields unknown)
    {
        if (FindRestrictions(unknown["Services"]) is not [_, ..] lost) return route;
        report("removed the service", lost);
        return route with { Services = null };
    }

    public HttpRouteConfigEntry Apply(HttpRouteConfigEntry route, UnknownFields unknown) => route.Rules is not { } rules ? route
        : route with { Rules = [.. rules.Select((rule, i) => Restrict(rule, $"Rules[{i}]", unknown["Rules"][i])).OfType<HttpRouteRule>()] };

    private static string[] FindRestrictions(UnknownFields unknown) => [.. unknown.AllNames.Except(s_limits)];

    /// <returns>Null if no match remains, because a rule without matches would take every request.</returns>
    private HttpRouteRule? Restrict(HttpRouteRule rule, string name, UnknownFields unknown)
    {
        UnknownFields conditions = unknown["Matches"];
        if (conditions.Any)
        {
            HttpRouteMatch[] matches = [.. rule.Matches!.Where((_, i) => !conditions[i].Any)];
            report(matches.Length == 0 ? $"removed {name}" : $"removed matches of {name}", conditions.AllNames);
            if (matches.Length == 0) return null;
            rule = rule with { Matches = matches };
        }

        if (FindRestrictions(unknown.Except(["Matches"])) is not [_, ..] lost) return rule;
        report($"removed the services of {name}", lost);
        return rule with { Services = null };
    }
}
