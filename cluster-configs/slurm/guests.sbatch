#!/bin/bash
# Adds Slurm tasks as guests to an existing cluster. A guest leaves after five idle minutes:
#   sbatch --array=1-8 guests.sbatch --seed vm1:7480 --key-file ~/cluster.key
# The machines must reach each other by TCP. Each guest takes a free port.
#SBATCH --cpus-per-task=1
#SBATCH --mem-per-cpu=2G
#SBATCH --time=4:00:00
srun --cpus-per-task="$SLURM_CPUS_PER_TASK" arbutus node --guest --leave-when-idle 5m "$@"
