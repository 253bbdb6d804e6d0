using System.Runtime.CompilerServices;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Acl;

/// <summary>
/// Hides what the definitions of catalog checks pass to their targets. A row always has the same copy, because shared responses and change
/// streams compare rows by identity. Rows without credentials are returned as they are. Thread safe.
/// </summary>
internal static class CheckCredentials
{
    /// <summary>The result for a longer list is remembered, so that repeated reads do not scan it.</summary>
    private const int ScannedRowsMax = 64;

    private static readonly ConditionalWeakTable<HealthCheck, HealthCheck> s_copies = [];
    private static readonly ListMapper<HealthCheck> s_checks = new(Hide);
    private static readonly ListMapper<CheckServiceNode> s_instances = new(Hide);
    private static readonly ListMapper<NodeInfo> s_nodes = new(Hide);

    public static HealthCheck Hide(HealthCheck check) => MayHaveCredentials(check.Definition) ? s_copies.GetValue(check, Copy) : check;

    public static CheckServiceNode Hide(CheckServiceNode instance) =>
        Hide(instance.Checks) is var checks && checks == instance.Checks ? instance : instance with { Checks = checks };

    public static NodeInfo Hide(NodeInfo node) =>
        Hide(node.Checks) is var checks && checks == node.Checks ? node : node with { Checks = checks };

    public static IReadOnlyList<HealthCheck> Hide(IReadOnlyList<HealthCheck> checks) => s_checks.Apply(checks);

    public static IReadOnlyList<CheckServiceNode> Hide(IReadOnlyList<CheckServiceNode> instances) => s_instances.Apply(instances);

    public static IReadOnlyList<NodeInfo> Hide(IReadOnlyList<NodeInfo> nodes) => s_nodes.Apply(nodes);

    /// <summary>Returns whether a check's credentials are shown to a token in lists of checks.</summary>
    public static bool MayWrite(Authorizer authorizer, HealthCheck check) => check.ServiceId.Length == 0
        ? authorizer.MayWrite(AccessResource.Node, check.Node) : authorizer.MayWrite(AccessResource.Service, check.ServiceName);

    /// <summary>Hides the credentials of the checks that a token may not write.</summary>
    public static IReadOnlyList<HealthCheck> HideFrom(Authorizer authorizer, IReadOnlyList<HealthCheck> checks)
    {
        IReadOnlyList<HealthCheck> hidden = authorizer == Authorizer.ManageAll ? checks : Hide(checks);
        return hidden == checks ? checks
            : [.. checks.Zip(hidden, (check, copy) => ReferenceEquals(check, copy) || MayWrite(authorizer, check) ? check : copy)];
    }

    public static bool HasPlaceholder(HealthCheckDefinition definition) =>
        Secrets.IsRedactedUrl(definition.Http) || definition is { Body: Secrets.Hidden } or { ScriptArgs: [Secrets.Hidden] }
        || definition.Header?.Any(static header => header.Value is [Secrets.Hidden]) == true;

    /// <summary>Returns an error if a write would replace credentials with their placeholder, as when it repeats a read.</summary>
    public static string? CheckWrite(HealthCheck check) => HasPlaceholder(check.Definition)
        ? $"Invalid check '{check.CheckId}': its definition has a placeholder for hidden credentials. Supply them, or read the check from "
            + "/v1/health/node with a token that may write it"
        : null;

    private static bool MayHaveCredentials(HealthCheckDefinition definition) => !ReferenceEquals(definition, HealthCheckDefinition.None)
        && (definition is { Header.Count: > 0 } or { Body.Length: > 0 } or { ScriptArgs.Count: > 0 }
            || definition.Http.AsSpan().ContainsAny('@', '?', '#'));

    private static HealthCheck Copy(HealthCheck check)
    {
        HealthCheckDefinition definition = check.Definition;
        HealthCheck copy = check with
        {
            Definition = definition with
            {
                // A password with a slash makes a URL invalid, and is hidden nevertheless.
                Http = Secrets.RedactUrl(definition.Http, isMalformed: !Uri.IsWellFormedUriString(definition.Http, UriKind.Absolute)),
                Header = Secrets.RedactHeaders(definition.Header, Secrets.Hidden),
                Body = definition.Body.Length > 0 ? Secrets.Hidden : "",
                ScriptArgs = definition.ScriptArgs is { Count: > 0 } ? [Secrets.Hidden] : definition.ScriptArgs,
            },
        };

        // Some replies are filtered twice.
        s_copies.Add(copy, copy);
        return copy;
    }

    private sealed class ListMapper<T>(Func<T, T> hide)
        where T : class
    {
        private readonly ConditionalWeakTable<IReadOnlyList<T>, IReadOnlyList<T>> _results = [];

        public IReadOnlyList<T> Apply(IReadOnlyList<T> rows) => rows.Count <= ScannedRowsMax && !Changes(rows) ? rows
            : _results.GetOrAdd(rows, static (all, mapper) => mapper.Map(all), this);

        private IReadOnlyList<T> Map(IReadOnlyList<T> rows) => Changes(rows) ? [.. rows.Select(hide)] : rows;

        private bool Changes(IReadOnlyList<T> rows)
        {
            for (int i = 0; i < rows.Count; i++)
            {
                if (hide(rows[i]) != rows[i]) return true;
            }

            return false;
        }
    }
}
