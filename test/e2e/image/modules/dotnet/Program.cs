// Starts the image with the Kafka module of Testcontainers for .NET, as the image of each vendor.
using System.Diagnostics;
using Testcontainers.Kafka;

var image = "ottla:" + Environment.GetEnvironmentVariable("PINNED_TAG");
foreach (var vendor in new[] { KafkaVendor.Confluent, KafkaVendor.ApacheSoftwareFoundation })
{
    await using var container = new KafkaBuilder(image).WithVendor(vendor).Build();
    await container.StartAsync();
    using var check = Process.Start("bash", new[] { "../round-trip", container.GetBootstrapAddress() });
    await check.WaitForExitAsync();
    if (check.ExitCode != 0) throw new InvalidOperationException($"no record came back with {vendor}");
}
