using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Net.Platform;

CurrentPlatform.Processes.Initialize();
SystemLibraries.Initialize();
ProcessUser.EnsureHome();
ProcessTimeZone.UseUtc();
CommandContext context = CommandContext.ForProcess();
if (CurrentPlatform.CheckSelection(context.Environment(CurrentPlatform.Variable)) is { } error) return context.Fail(error);
return await WindowsService.RunAsync(args, () => new CommandDispatcher(CommandList.For(args)).RunAsync(args, context));
