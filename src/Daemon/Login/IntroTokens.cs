using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Login.Jwt;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Login;

/// <summary>
/// Validates an intro token for a node. The identity provider is not contacted until the first client request, so a server can start while
/// the provider is unavailable. Thread safe.
/// </summary>
internal sealed class IntroTokens(AutoConfigSettings settings, TimeProvider time)
{
    private const int NameMax = 256;

    private readonly LoginMethods _methods = new(time);
    private readonly AclAuthMethod _method = new() { Name = "Auto Config Authorizer", Type = "jwt", Config = settings.Method };

    /// <summary>Validates the authorization settings. Returns an error message, or null if they are valid.</summary>
    public static string? Check(AutoConfigSettings settings)
    {
        const string Block = "auto_config.authorization.static";
        if (!settings.Authorizes) return null;
        JwtSettings? jwt = JwtSettings.Read(settings.Method, out string error);
        if ((jwt is null ? error : JwtValidator.Check(jwt)) is { } problem) return $"{Block} has invalid configuration: {problem}";
        foreach (string assertion in settings.ClaimAssertions)
        {
            if (Compile(assertion, "fake", "fake", jwt!.Terms, out error) is null)
                return $"{Block}.claim_assertion {GoText.Quote(assertion)} is invalid: {error}";
        }

        return null;
    }

    /// <summary>Returns null if the caller is authorized for the node that it names, otherwise an error message.</summary>
    public async ValueTask<string?> AuthorizeAsync(AutoConfigRequest request)
    {
        if (request.Node.Length == 0) return "Cannot generate auto config response without a node name";
        if ((FindNameError("node", request.Node) ?? FindNameError("segment", request.Segment)) is { } unsafeName) return unsafeName;
        RpcResult<ILoginValidator> validator = await _methods.PrepareAsync(_method);
        if (validator.Error is { } unusable) return unusable;
        RpcResult<LoginIdentity> identity = await validator.Value.CheckAsync(request.Jwt.Trim());
        if (identity.Error is { } rejection) return $"{AccessErrors.PermissionDenied}: Failed JWT authorization: {rejection}";
        if (LoginMethods.GetTerms(_method, out string error) is not { } terms) return error;
        foreach (string assertion in settings.ClaimAssertions)
        {
            if (Compile(assertion, request.Node, request.Segment, terms, out error) is not { } holds)
                return $"Failed to create evaluator for claim assertion {GoText.Quote(assertion)}: {error}";
            if (!FilterRunner.Test(holds, identity.Value, out error))
                return error.Length > 0 ? error : $"{AccessErrors.PermissionDenied}: Failed JWT claim assertion";
        }

        return null;
    }

    /// <summary>
    /// Validates a name. Names are interpolated into claim assertions, where a quote or a space would let the caller inject an expression.
    /// </summary>
    private static string? FindNameError(string field, string name)
    {
        if (name.Length > NameMax) return $"Invalid request field. {field} is longer than {NameMax} characters";
        return name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
            ? null : $"Invalid request field. {field} = {GoText.Quote(name)}: only letters, digits, '-', '_' and '.' are allowed";
    }

    /// <summary>Compiles a claim assertion. On failure, returns null and sets the error message.</summary>
    private static Predicate<LoginIdentity>? Compile(string assertion, string node, string segment, LoginTerms terms, out string error)
    {
        var variables = SortedMap<string>.Create([new("node", node), new("segment", segment)]);
        if (BindingName.Compute(assertion, variables, out error) is not { } filled) return null;
        if (!FilterExpression.TryCompileSelector(filled, terms.Selectors, out Predicate<LoginIdentity>? test, out error)) return null;
        if (test is null) error = "it is empty";
        return test;
    }
}
