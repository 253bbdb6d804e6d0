using Consul.Fast.Daemon.Checks;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Host;
using Consul.Fast.Net.Transport;

StandardStreams.ReplaceClosed();
OpenFiles.RaiseLimit();
// Must run before the runtime sets up signal handling, which would keep ignoring the signals that the parent process ignored.
SignalActions.StopIgnoring(OwnProcess.EndSignal);
return await new CommandDispatcher(CommandList.All()).RunAsync(args, CommandContext.ForProcess());
