using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Login;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server.Acl;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Watches;

namespace Consul.Fast.Daemon.Server.Login;

/// <summary>The RPCs that read and write binding rules. Thread safe.</summary>
internal sealed class BindingRuleService(AclContext acl)
{
    private const string Invalid = "Invalid Binding Rule: ";

    private readonly AclObjects<AclBindingRule> _stored = new(
        acl, "binding rule", static (state, id, watches) => state.AclBindingRule(id, watches));

    public void AddTo(MethodTable table) => table
        .Serve(LoginCalls.ReadRule, request => _stored.ReadAsync(request, request.BindingRuleId))
        .Serve(LoginCalls.SetRule, request => _stored.SetOnceAsync(request, attempt => SetAsync(request.BindingRule, attempt)))
        .Serve(LoginCalls.DeleteRule, request => _stored.DeleteOnceAsync(request, attempt => DeleteAsync(request.BindingRuleId, attempt)))
        .Serve(LoginCalls.ListRules, ListAsync);

    private ValueTask<RpcResult<IReadOnlyList<AclBindingRule>>> ListAsync(BindingRuleListRequest request) =>
        acl.Queries.RunAsync(request, request.AuthMethod, static (ClusterState state, string method, WatchSet? watches) =>
            (QueryOutcome<IReadOnlyList<AclBindingRule>>)state.AclBindingRules(method, watches));

    private async ValueTask<RpcResult<AclBindingRule>> SetAsync(AclBindingRule rule, WriteAttempt attempt) =>
        Complete(ref rule) is { } error
            ? RpcResult<AclBindingRule>.Fail(error)
            : await _stored.StoreAsync(rule.Id, new AclBindingRuleSetRequest([rule]), attempt);

    private ValueTask<RpcResult<bool>> DeleteAsync(string id, WriteAttempt attempt) =>
        _stored.DeleteAsync(id, new AclBindingRuleDeleteRequest([id]), attempt, static rule => rule is not null);

    /// <summary>Validates the rule and fills in missing fields. Returns an error message, or null if it can be stored.</summary>
    private string? Complete(ref AclBindingRule rule)
    {
        if (rule.Id.Length == 0)
        {
            rule = rule with { Id = _stored.NewId() };
        }
        else
        {
            if (UuidText.CheckStrict(rule.Id) is not null) return "Binding Rule ID invalid UUID";
            if (_stored.Find(rule.Id) is not { } stored) return $"cannot find binding rule {rule.Id}";
            if (rule.AuthMethod.Length == 0) rule = rule with { AuthMethod = stored.AuthMethod };
            else if (rule.AuthMethod != stored.AuthMethod) return "the AuthMethod field of an Binding Rule is immutable";
        }

        if (rule.BindVars is { Name.Length: 0 }) rule = rule with { BindVars = null };
        if (rule.AuthMethod.Length == 0) return Invalid + "no AuthMethod is set";
        return acl.State.AclAuthMethod(rule.AuthMethod, null).Value is { } method
            ? Check(rule, method) : $"cannot find auth method with name {GoText.Quote(rule.AuthMethod)}";
    }

    private static string? Check(AclBindingRule rule, AclAuthMethod method)
    {
        if (LoginMethods.GetTerms(method, out string error) is not { } terms)
            return $"auth method validator for {GoText.Quote(method.Name)} could not be initialized: {error}";
        if (!FilterExpression.TryCompileSelector(rule.Selector, terms.Selectors, out _, out error))
            return "invalid Binding Rule: Selector is invalid: " + error;
        if (rule.BindType.Length == 0) return Invalid + "no BindType is set";
        if (rule.BindName.Length == 0) return Invalid + "no BindName is set";
        bool isTemplated = rule.BindType == AclBindingRule.TemplatedPolicyType;
        if (!isTemplated && rule.BindType is not (BindingName.Service or BindingName.Node or BindingName.Role or AclBindingRule.PolicyType))
            return $"{Invalid}unknown BindType {GoText.Quote(rule.BindType)}";
        if (!isTemplated && rule.BindVars is not null)
            return $"{Invalid}BindVars requires the BindType {AclBindingRule.TemplatedPolicyType}";
        SortedMap<string> samples = SortedMap<string>.Create(terms.Variables.Select(static name => KeyValuePair.Create(name, "fake")));
        if (BindingName.Compute(rule.BindName, samples, out error) is not { } name) return $"{Invalid}invalid BindName: {error}";
        if (isTemplated)
        {
            return BindingName.ComputeTemplatedPolicy(rule, name, samples, out error) is null
                ? $"{Invalid}invalid BindName or BindVars: {error}" : null;
        }

        return BindingName.IsValid(rule.BindType, name) ? null : Invalid + "invalid BindName";
    }
}
