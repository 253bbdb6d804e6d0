using BenchmarkDotNet.Running;
using Consul.Fast.Perf.Micro;

if (args is ["datagrams", .. string[] rest]) await DatagramCost.RunAsync(rest);
else if (args is ["certificates"]) CertificateCost.Run();
else if (args is ["entries"]) EntryCost.Run();
else if (args is ["catalog"]) CatalogCost.Run();
else BenchmarkSwitcher.FromAssembly(typeof(MsgPackBenchmarks).Assembly).Run(args);
