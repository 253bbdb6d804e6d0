using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Validation;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Common;

/// <summary>Translates the header changes of config entries. Omits those that Envoy rejects, and escapes invalid commands.</summary>
internal static class HeaderModifiers
{
    /// <param name="target">A virtual host, a route or a weighted cluster, which have the same fields for headers.</param>
    public static void Apply(JsonObject target, HttpHeaderModifiers? request, HttpHeaderModifiers? response, EnvoyVersion version)
    {
        Apply(target, "request", request, version);
        Apply(target, "response", response, version);
    }

    private static void Apply(JsonObject target, string direction, HttpHeaderModifiers? modifiers, EnvoyVersion version)
    {
        if (modifiers is null) return;
        target[$"{direction}_headers_to_add"] =
            Options(modifiers.Add, replace: false, version).Concat(Options(modifiers.Set, replace: true, version)).ToJsonArray();
        target[$"{direction}_headers_to_remove"] =
            modifiers.Remove?.Where(static name => EnvoyValues.CheckHeaderChange(name) is null).ToJsonArray();
    }

    private static IEnumerable<JsonObject> Options(SortedMap<string>? headers, bool replace, EnvoyVersion version) =>
        from header in headers ?? SortedMap<string>.Empty
        let isInvalid = FormatStrings.FindProblems(header.Value).Any()
        let value = isInvalid ? header.Value.Replace("%", "%%", StringComparison.Ordinal) : header.Value
        where EnvoyValues.CheckHeaderChange(header.Key, value) is null
        select new JsonObject
        {
            ["header"] = new JsonObject { ["key"] = header.Key, ["value"] = value },
            ["append"] = replace && version.NeedsLegacyMatchers ? false : null,
            ["append_action"] = replace && !version.NeedsLegacyMatchers ? "OVERWRITE_IF_EXISTS_OR_ADD" : null,
        };
}
