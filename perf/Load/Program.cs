using Consul.Fast.Perf.Load;

if (!LoadOptions.TryParse(args, out LoadOptions options, out string error))
{
    await Console.Error.WriteLineAsync($"{error}\n{LoadOptions.Usage}");
    return 1;
}

await (options.Work == Work.ClientGroup ? ClientGroupRun.ExecuteAsync(options) : ProxiesRun.ExecuteAsync(options));
return 0;
