using Consul.Fast.Perf.Load;

if (!LoadOptions.TryParse(args, out LoadOptions options, out string error))
{
    await Console.Error.WriteLineAsync($"{error}\n{LoadOptions.Usage}");
    return 1;
}

if (options.Work == Work.Stall) return await StallRun.ExecuteAsync(options) ? 0 : 1;
if (options.Work is Work.ClientGroup or Work.Proxies)
{
    await (options.Work == Work.ClientGroup ? ClientGroupRun.ExecuteAsync(options) : ProxiesRun.ExecuteAsync(options));
    return 0;
}

LoadReport report = await (options.Work switch
{
    Work.Subscribe => SubscriptionRun.ExecuteAsync(options),
    Work.Tokens => TokenRun.ExecuteAsync(options),
    _ => RpcRun.ExecuteAsync(options),
});
await Console.Out.WriteLineAsync(report.Describe());
return report.Failures == 0 ? 0 : 1;
