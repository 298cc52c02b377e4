package shop;

import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** Shows the tests what Spring Cloud Consul has found. */
@RestController
@SpringBootApplication(proxyBeanMethods = false)
public class Shop {
    private final DiscoveryClient discovery;
    private final Environment environment;
    private final LoadBalancerClient balancer;

    Shop(DiscoveryClient discovery, Environment environment, LoadBalancerClient balancer) {
        this.balancer = balancer;
        this.discovery = discovery;
        this.environment = environment;
    }

    @GetMapping("/property/{name}")
    String property(@PathVariable("name") String name) {
        return environment.getProperty(name, "unset");
    }

    @GetMapping("/services")
    List<String> services() {
        return discovery.getServices();
    }

    @GetMapping("/instances/{name}")
    List<String> instances(@PathVariable("name") String name) {
        return discovery.getInstances(name).stream().map(one -> one.getUri().toString()).toList();
    }

    @GetMapping("/choice/{name}")
    String choice(@PathVariable("name") String name) {
        return balancer.choose(name).getHost();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }
}
