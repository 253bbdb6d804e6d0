using System.Text;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>Evaluates authorization requests, which name resources and access levels as the HTTP API does.</summary>
internal static class AccessChecks
{
    /// <param name="results">The results, in request order.</param>
    /// <returns>The error for an invalid request, or null.</returns>
    public static string? Evaluate(Authorizer authorizer, IReadOnlyList<AccessCheck> checks, out IReadOnlyList<AccessCheckResult> results)
    {
        var evaluated = new AccessCheckResult[checks.Count];
        results = evaluated;
        for (int i = 0; i < evaluated.Length; i++)
        {
            AccessCheck check = checks[i];
            if (!TryEvaluate(authorizer, check, out bool isAllowed, out string error)) return error;
            evaluated[i] = new AccessCheckResult(check.Resource, check.Segment, check.Access, isAllowed);
        }

        return null;
    }

    /// <summary>Parses a resource name from the API. Returns null for an unknown name.</summary>
    public static AccessResource? GetResource(string name) => name switch
    {
        "acl" => AccessResource.Acl,
        "agent" => AccessResource.Agent,
        "event" => AccessResource.Event,
        "intention" => AccessResource.Intention,
        "key" => AccessResource.Key,
        "keyring" => AccessResource.Keyring,
        "mesh" => AccessResource.Mesh,
        "node" => AccessResource.Node,
        "operator" => AccessResource.Operator,
        "peering" => AccessResource.Peering,
        "query" => AccessResource.Query,
        "service" => AccessResource.Service,
        "session" => AccessResource.Session,
        _ => null,
    };

    private static bool TryEvaluate(Authorizer authorizer, AccessCheck check, out bool isAllowed, out string error)
    {
        error = "";
        isAllowed = false;
        if (GetResource(check.Resource) is not { } resource)
        {
            error = $"Invalid ACL resource requested: {GoText.Quote(check.Resource)}";
            return false;
        }

        switch (check.Access.ToLowerInvariant())
        {
            case "read":
                isAllowed = authorizer.MayRead(resource, check.Segment);
                return true;
            case "write":
                isAllowed = authorizer.MayWrite(resource, check.Segment);
                return true;
            case "list" when resource == AccessResource.Key:
                isAllowed = authorizer.MayListKeys(Encoding.UTF8.GetBytes(check.Segment));
                return true;
            case "write-prefix" when resource == AccessResource.Key:
                isAllowed = authorizer.MayWriteKeys(Encoding.UTF8.GetBytes(check.Segment));
                return true;
            default:
                error = $"Invalid access level for {check.Resource} resource: {check.Access}";
                return false;
        }
    }
}
