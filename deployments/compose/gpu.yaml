# Gives the machine's NVIDIA GPUs to the first worker of compose.yaml. It needs NVIDIA's Container Toolkit.
# Give this file to every command, after compose.yaml:
#
#   docker compose -f deployments/compose/compose.yaml -f deployments/compose/gpu.yaml up --detach --wait
#
# Only one worker gets them, because each counts a card's whole memory as its own.
services:
  worker-1:
    deploy:
      resources:
        reservations:
          devices: [{driver: nvidia, count: all, capabilities: [gpu, compute]}]
