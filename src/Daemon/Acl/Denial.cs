using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Acl;

/// <summary>Records the last permission denied during one request, so that the error can name it. Not thread safe.</summary>
internal sealed class Denial
{
    /// <summary>The HTTP header that carries the explanation if the body keeps the short message that Consul 1.10 clients expect.</summary>
    public const string Header = "X-Consul-Denied";

    private const string Named = ": token with AccessorID ";
    private const string Anonymous = ": anonymous token lacks ";
    private const int NameLengthMax = 200;

    private (AccessResource Resource, string Name, AccessLevel Level)? _last;

    /// <summary>Builds the error for a caller that <paramref name="allows"/> has denied, by running the check again.</summary>
    public static string Evaluate<T>(ResolvedToken caller, T argument, Func<Authorizer, T, bool> allows)
    {
        var denial = new Denial();
        allows(caller.Authorizer.WithDenialRecorder(denial), argument);
        return denial.TextFor(caller);
    }

    /// <summary>Splits an error into the short message and the explanation, which is null if there is none.</summary>
    public static (string Error, string? Explanation) Split(string error)
    {
        int at = error.IndexOf(AccessErrors.PermissionDenied + Named, StringComparison.Ordinal);
        if (at < 0) at = error.IndexOf(AccessErrors.PermissionDenied + Anonymous, StringComparison.Ordinal);
        if (at < 0) return (error, null);
        int end = at + AccessErrors.PermissionDenied.Length;
        return (error[..end], error[(end + ": ".Length)..]);
    }

    /// <summary>Whether a permission has been denied.</summary>
    public bool IsRecorded => _last is not null;

    public void Note(AccessResource resource, string name, AccessLevel level) =>
        _last = resource == AccessResource.Snapshot ? (AccessResource.Acl, "", AccessLevel.Write) : (resource, name, level);

    public string TextFor(ResolvedToken caller)
    {
        if (_last is not var (resource, name, level)) return AccessErrors.PermissionDenied;
        string right = $"permission '{resource}:{level}'".ToLowerInvariant();
        if (!AccessExplainer.IsPlain(resource)) right += $" on {Quote(name)}";
        return AccessErrors.PermissionDenied + (caller.IsAnonymous
            ? $"{Anonymous}{right}. The anonymous token is used implicitly when a request does not specify a token."
            : $"{Named}'{caller.AccessorId}' lacks {right}");
    }

    /// <summary>
    /// Quotes a name and escapes its spaces. Errors are recognized by substring, so a name must not be able to match an error phrase.
    /// </summary>
    private static string Quote(string name) =>
        GoText.Quote(name.Length > NameLengthMax ? name[..NameLengthMax] + "..." : name).Replace(" ", @"\x20", StringComparison.Ordinal);
}
