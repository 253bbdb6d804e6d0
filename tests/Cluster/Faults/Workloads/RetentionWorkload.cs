namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>A token that expires in an hour, and an hour of a key's history, must outlast a wrong clock.</summary>
internal sealed class RetentionWorkload(Round round) : Workload
{
    private readonly string _key = $"{round.Name}-retained";
    private ApiRequest _self = ApiRequest.Get("acl/token/self");

    public override async Task StartAsync()
    {
        await round.RetryAsync(ApiRequest.PutJson($"operator/kv-history/{_key}", new { MaxAge = "1h" }));
        foreach (string value in (string[])["old", "new"]) await round.RetryAsync(ApiRequest.Put($"kv/{_key}", value));
        ApiResponse token = await round.RetryAsync(ApiRequest.PutJson("acl/token", new { ExpirationTTL = "1h" }));
        _self = _self with { Token = token.Json.GetProperty("SecretID").GetString() };
        round.Repeat(2, async _ =>
        {
            if ((await round.Api.SendAsync(round.Leader, _self)).IsOk) ReportProgress();
        });
    }

    public override async Task CheckAsync()
    {
        await round.RetryAsync(_self);
        int versions = (await round.RetryAsync(ApiRequest.Get($"kv-history/{_key}?consistent"))).Json.GetArrayLength();
        Assert.True(versions >= 2, $"the history of {_key} has {versions} versions");
    }
}
